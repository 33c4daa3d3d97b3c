package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the small JSON objects of receipts, so that the client needs no library for it. Objects are
 * maps, arrays are lists, numbers are long or double.
 */
final class Json {

  private static final int MAX_DEPTH = 100;

  /** An object or array that was not parsed. */
  record Nested(String json) {}

  private final String text;
  private final boolean shallow;
  private int next;

  private Json(String text, boolean shallow) {
    this.text = text;
    this.shallow = shallow;
  }

  /** Returns null if it is not JSON, or only null. */
  static @Nullable Object tryParse(byte[] utf8) {
    return parse(utf8, false);
  }

  private static @Nullable Object parse(byte[] utf8, boolean shallow) {
    try {
      Json json = new Json(new String(utf8, UTF_8), shallow);
      Object value = json.value(0);
      json.skipSpace();
      return json.next == json.text.length() ? value : null;
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      return null;
    }
  }

  /**
   * The members of an object of any size and depth: objects and arrays in it are {@link Nested}.
   * Empty if it is not an object.
   */
  static Map<?, ?> members(byte[] utf8) {
    return parse(utf8, true) instanceof Map<?, ?> members ? members : Map.of();
  }

  static String quote(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c == '"' || c == '\\') {
        quoted.append("\\u").append(HexFormat.of().toHexDigits(c));
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }

  private Nested skipNested() {
    int start = next;
    int open = 0;
    do {
      char c = text.charAt(next);
      if (c == '"') {
        string();
      } else {
        open += c == '{' || c == '[' ? 1 : c == '}' || c == ']' ? -1 : 0;
        next++;
      }
    } while (open > 0);
    return new Nested(text.substring(start, next));
  }

  private @Nullable Object value(int depth) {
    skipSpace();
    if (shallow && depth > 0 && "{[".indexOf(text.charAt(next)) >= 0) {
      return skipNested();
    }
    if (depth > MAX_DEPTH) {
      throw new IllegalArgumentException("too deep");
    }
    return switch (text.charAt(next)) {
      case '{' -> object(depth);
      case '[' -> array(depth);
      case '"' -> string();
      case 't' -> word("true", true);
      case 'f' -> word("false", false);
      case 'n' -> word("null", null);
      default -> number();
    };
  }

  private Map<String, @Nullable Object> object(int depth) {
    Map<String, @Nullable Object> object = new LinkedHashMap<>();
    next++;
    while (!endsWith('}', object.isEmpty())) {
      skipSpace();
      String name = string();
      skipSpace();
      expect(':');
      object.put(name, value(depth + 1));
    }
    return object;
  }

  private List<@Nullable Object> array(int depth) {
    List<@Nullable Object> array = new ArrayList<>();
    next++;
    while (!endsWith(']', array.isEmpty())) {
      array.add(value(depth + 1));
    }
    return array;
  }

  /** Whether the end follows; otherwise skips the comma, unless this is the first element. */
  private boolean endsWith(char end, boolean first) {
    skipSpace();
    if (text.charAt(next) == end) {
      next++;
      return true;
    }
    if (!first) {
      expect(',');
    }
    return false;
  }

  private String string() {
    expect('"');
    StringBuilder plain = new StringBuilder();
    for (char c = text.charAt(next++); c != '"'; c = text.charAt(next++)) {
      if (c != '\\') {
        plain.append(c);
        continue;
      }
      char escaped = text.charAt(next++);
      switch (escaped) {
        case 'b' -> plain.append('\b');
        case 'f' -> plain.append('\f');
        case 'n' -> plain.append('\n');
        case 'r' -> plain.append('\r');
        case 't' -> plain.append('\t');
        case 'u' -> {
          plain.append((char) Integer.parseInt(text, next, next + 4, 16));
          next += 4;
        }
        default -> plain.append(escaped);
      }
    }
    return plain.toString();
  }

  private Number number() {
    int start = next;
    while (next < text.length() && "+-.0123456789eE".indexOf(text.charAt(next)) >= 0) {
      next++;
    }
    String digits = text.substring(start, next);
    return digits.matches("-?\\d{1,18}") ? (Number) Long.valueOf(digits) : Double.valueOf(digits);
  }

  private @Nullable Object word(String word, @Nullable Object value) {
    if (!text.startsWith(word, next)) {
      throw new IllegalArgumentException("not a value");
    }
    next += word.length();
    return value;
  }

  private void expect(char c) {
    if (text.charAt(next++) != c) {
      throw new IllegalArgumentException("no " + c);
    }
  }

  private void skipSpace() {
    while (next < text.length() && " \t\r\n".indexOf(text.charAt(next)) >= 0) {
      next++;
    }
  }
}
