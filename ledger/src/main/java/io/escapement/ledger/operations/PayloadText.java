package io.escapement.ledger.operations;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * A payload or a result for reading. JSON is only indented, never parsed: numbers, escapes and
 * repeated names stay as they are, and so does a payload that was cut off.
 *
 * @param formatted the same as {@code stored} unless it looks like JSON
 * @param stored hexadecimal if it is not text
 * @param cut whether the ledger has given only its start
 */
public record PayloadText(String formatted, String stored, boolean cut) {

  /** What {@code payload()} returns at most. */
  private static final int MAX_BYTES = 16_384;

  private static final Pattern JSON_START =
      Pattern.compile("\\{\\s*\"|\\[\\s*([\"{\\[]|-?[0-9.]+\\s*[,\\]]|true|false|null)");

  private static final int MAX_INDENT = 32;
  private static final int HEX_LINE_BYTES = 32;

  public static PayloadText of(byte[] payload) {
    boolean cut = payload.length >= MAX_BYTES;
    String text = new String(payload, UTF_8);
    // A cut can split the last character.
    int damage = text.indexOf('\uFFFD');
    if (text.indexOf('\0') >= 0 || (damage >= 0 && !(cut && damage == text.length() - 1))) {
      String hex = hex(payload);
      return new PayloadText(hex, hex, cut);
    }
    String start = text.stripLeading();
    boolean json = JSON_START.matcher(start).lookingAt();
    return new PayloadText(json ? indented(start) : text, text, cut);
  }

  private static String hex(byte[] bytes) {
    StringBuilder lines = new StringBuilder();
    for (int from = 0; from < bytes.length; from += HEX_LINE_BYTES) {
      int to = Math.min(bytes.length, from + HEX_LINE_BYTES);
      lines.append(HexFormat.ofDelimiter(" ").formatHex(bytes, from, to)).append('\n');
    }
    return lines.toString();
  }

  private static String indented(String json) {
    StringBuilder out = new StringBuilder();
    int depth = 0;
    boolean inString = false;
    boolean escaped = false;
    char last = ' ';
    for (int i = 0; i < json.length(); i++) {
      char c = json.charAt(i);
      if (inString) {
        out.append(c);
        inString = escaped || c != '"';
        escaped = !escaped && c == '\\';
      } else if (!Character.isWhitespace(c)) {
        boolean opened = last == '{' || last == '[';
        boolean closes = c == '}' || c == ']';
        depth -= closes ? 1 : 0;
        if (opened != closes || last == ',') {
          out.append('\n').append("  ".repeat(Math.clamp(depth, 0, MAX_INDENT)));
        }
        out.append(c).append(c == ':' ? " " : "");
        depth += c == '{' || c == '[' ? 1 : 0;
        inString = c == '"';
        last = c;
      }
    }
    return out.toString();
  }
}
