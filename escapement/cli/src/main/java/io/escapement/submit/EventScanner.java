package io.escapement.submit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.event.EventLimits;
import io.escapement.event.JsonEvent;
import io.escapement.event.MalformedEventException;
import io.escapement.text.TextFile;
import io.escapement.text.TextFileException;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the JSON objects in a text, alone or in arrays, and lets {@link JsonEvent} check each.
 *
 * <p>An event on one line is returned as it is written. One that spans lines loses the white space
 * between its tokens: a retry is compared by its bytes, which must not depend on an editor's
 * indentation and line ends.
 */
final class EventScanner {

  static final String TOO_LARGE =
      "too large: an event may have at most %s bytes; store the data elsewhere and send a reference"
          .formatted(EventLimits.MAX_BYTES);

  private static final int END = -1;

  private final Path file;
  private final Reader text;
  private final char[] chunk = new char[8192];
  private int chunkNext;
  private int chunkEnd;
  private boolean afterCarriageReturn;
  private int line = 1;

  /** Where the array begins that is not closed yet. */
  private @Nullable EventLocation array;

  private EventLocation location = new EventLocation(0, 0);

  /** The current event in UTF-8. White space stays until it is checked, or 1 2 would become 12. */
  private byte[] event = new byte[1024];

  private int length;
  private final BitSet whiteSpace = new BitSet();
  private int whiteSpaceBytes;

  EventScanner(Path file, Reader text) {
    this.file = file;
    this.text = text;
  }

  /** Null at the end. */
  @Nullable Line next() throws IOException, TextFileException {
    for (int c = read(); c != END; c = read()) {
      if (c == '{') {
        location = new EventLocation(line, location.line() == line ? location.event() + 1 : 1);
        return new Line(location, readEvent());
      } else if (c == '[' && array == null) {
        array = new EventLocation(line, 1);
      } else if (c == ']' && array != null) {
        array = null;
      } else if (!isSeparator(c)) {
        String found = c > ' ' && c < 0x7F ? Character.toString(c) : "U+%04X".formatted(c);
        String cause = c == '/' || c == '#' ? "JSON has no comments" : "it begins with " + found;
        throw malformed(new EventLocation(line, 1), "not a JSON object: " + cause);
      }
    }
    if (array != null) {
      throw malformed(array, "the array is not closed before the end of the file");
    }
    return null;
  }

  private static boolean isSeparator(int c) {
    return c == ','
        || c == TextFile.BYTE_ORDER_MARK
        || Character.isWhitespace(c)
        || Character.isSpaceChar(c);
  }

  /** The opening brace has been read. */
  private byte[] readEvent() throws IOException, TextFileException {
    length = 0;
    whiteSpace.clear();
    whiteSpaceBytes = 0;
    append('{');
    int previous = '{';
    for (int depth = 1; depth > 0; ) {
      int c = readInEvent();
      if (c == ' ' || c == '\t' || c == '\n') {
        appendWhiteSpace(c);
        continue;
      }
      String mistake = mistake(previous, c);
      if (mistake != null) {
        throw malformed(location, mistake + " in line " + line);
      }
      append(c);
      previous = c;
      switch (c) {
        case '{', '[' -> depth++;
        case '}', ']' -> depth--;
        case '"' -> readString();
        default -> {}
      }
    }
    if (!spansLines() && length > EventLimits.MAX_BYTES) {
      throw refusal(location, TOO_LARGE);
    }
    byte[] written = Arrays.copyOf(event, length);
    check(written);
    return spansLines() ? withoutWhiteSpace() : written;
  }

  /**
   * Describes common mistakes outside strings. Some, such as a truncated line, would otherwise make
   * one event extend to the end of the file.
   */
  private static @Nullable String mistake(int previous, int c) {
    boolean beginsValue = previous == ':' || previous == ',' || previous == '[';
    return switch (c) {
      case '{' ->
          beginsValue ? null : "the event is not closed, or a comma is missing, before the {";
      case '}', ']' -> previous == ',' ? "JSON allows no comma before the " + (char) c : null;
      case '/', '#' -> "JSON has no comments, but there is a " + (char) c;
      case '\'', '“', '”', '„' -> "JSON needs straight double quotes, but there is a " + (char) c;
      case 'N', 'I' -> beginsValue ? "JSON has no NaN, Infinity or unquoted text, as" : null;
      default -> null;
    };
  }

  private void readString() throws IOException, TextFileException {
    boolean escaped = false;
    while (true) {
      int c = readInEvent();
      if (c == '\n') {
        throw malformed(location, "a string is not closed in line " + (line - 1));
      }
      append(c);
      if (c == '"' && !escaped) {
        return;
      }
      escaped = c == '\\' && !escaped;
    }
  }

  private boolean spansLines() {
    return line > location.line();
  }

  private void check(byte[] written) throws TextFileException {
    try {
      JsonEvent.forEachMember(written, member -> {});
    } catch (MalformedEventException e) {
      String cause = String.valueOf(e.getMessage());
      if (spansLines() && e.offset() >= 0) {
        long lines =
            new String(written, UTF_8).chars().limit(e.offset()).filter(c -> c == '\n').count();
        cause = "the event is not well-formed JSON in line " + (location.line() + lines);
      }
      throw malformed(location, cause);
    }
  }

  private byte[] withoutWhiteSpace() {
    byte[] compact = new byte[length - whiteSpaceBytes];
    for (int from = 0, to = 0; from < length; from++) {
      if (!whiteSpace.get(from)) {
        compact[to++] = event[from];
      }
    }
    return compact;
  }

  /** Indentation is dropped at once, because it can be many times as large as the event. */
  private void appendWhiteSpace(int c) throws TextFileException {
    if (c == '\n' || !spansLines() || !whiteSpace.get(length - 1)) {
      whiteSpace.set(length);
      whiteSpaceBytes++;
      appendByte(c);
    }
  }

  private void append(int codePoint) throws TextFileException {
    if (codePoint < 0x80) {
      appendByte(codePoint);
      return;
    }
    for (byte b : Character.toString(codePoint).getBytes(UTF_8)) {
      appendByte(b);
    }
  }

  private void appendByte(int b) throws TextFileException {
    if (length == event.length) {
      event = Arrays.copyOf(event, Math.min(2 * length, 2 * EventLimits.MAX_BYTES + 1));
    }
    event[length++] = (byte) b;
    if (Math.max(length - whiteSpaceBytes, whiteSpaceBytes) > EventLimits.MAX_BYTES) {
      throw refusal(location, TOO_LARGE);
    }
  }

  private int readInEvent() throws IOException, TextFileException {
    int c = read();
    if (c == END) {
      throw malformed(location, "the event is not closed before the end of the file");
    }
    return c;
  }

  /** The next code point. Each line end is one line feed. */
  private int read() throws IOException, TextFileException {
    int c = readChar();
    if (c == '\n' && afterCarriageReturn) {
      c = readChar();
    }
    afterCarriageReturn = c == '\r';
    if (c == '\r' || c == '\n') {
      line++;
      return '\n';
    }
    if (Character.isHighSurrogate((char) c)) {
      c = Character.toCodePoint((char) c, (char) readChar());
    }
    String problem = TextFile.problem(c);
    if (problem != null) {
      throw new TextFileException(file, line, problem);
    }
    return c;
  }

  private int readChar() throws IOException {
    if (chunkNext == chunkEnd) {
      int count = text.read(chunk);
      if (count < 0) {
        return END;
      }
      chunkNext = 0;
      chunkEnd = count;
    }
    return chunk[chunkNext++];
  }

  private TextFileException malformed(EventLocation at, String cause) {
    return refusal(at, cause + "; correct it, or send all lines unchecked with --raw");
  }

  private TextFileException refusal(EventLocation at, String problem) {
    String which = at.event() == 1 ? "" : "event " + at.event() + ": ";
    return new TextFileException(file, at.line(), which + problem);
  }
}
