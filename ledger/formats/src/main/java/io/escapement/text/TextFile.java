package io.escapement.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Reads UTF-8 and UTF-16, with or without a byte order mark. Other encodings can't be told apart,
 * so they are refused at the first character that is not ASCII.
 */
public final class TextFile {

  public static final char BYTE_ORDER_MARK = '\uFEFF';

  private static final int MAX_CHARS = 4 << 20;

  /** Stands for bytes that can't be decoded. No valid text has this surrogate alone. */
  private static final char UNDECODABLE = '\uDC00';

  private TextFile() {}

  /** The text of a small file, with its line ends and without its byte order mark. */
  public static String read(Path file) throws TextFileException {
    String text = readUnchecked(file);
    Iterator<String> lines = text.lines().iterator();
    for (int number = 1; lines.hasNext(); number++) {
      check(file, number, lines.next());
    }
    return text;
  }

  /**
   * Decodes a stream of any length. Byte order marks are passed on. The caller, who knows the line,
   * asks {@link #problem} about each code point.
   */
  public static Reader decode(InputStream bytes) throws IOException {
    PushbackInputStream in = new PushbackInputStream(bytes, 2);
    byte[] head = in.readNBytes(2);
    in.unread(head);
    return new InputStreamReader(
        in,
        charset(head)
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .replaceWith(String.valueOf(UNDECODABLE)));
  }

  /** The cause and the fix if a code point from {@link #decode} is not text; otherwise null. */
  public static @Nullable String problem(int codePoint) {
    return switch (codePoint) {
      case 0 -> "not text: it contains a NUL character; check the file, and save it as UTF-8";
      case UNDECODABLE ->
          "a character is not valid UTF-8 or UTF-16, as in a Latin-1 or Windows-1252 file;"
              + " save the file as UTF-8";
      default -> null;
    };
  }

  /** The caller must {@link #check} the lines that it uses. */
  static String readUnchecked(Path file) throws TextFileException {
    StringBuilder text = new StringBuilder();
    try (InputStream bytes = Files.newInputStream(file);
        Reader reader = decode(bytes)) {
      char[] chunk = new char[8192];
      for (int n = reader.read(chunk); n >= 0; n = reader.read(chunk)) {
        if (text.append(chunk, 0, n).length() > MAX_CHARS) {
          throw new TextFileException(
              "%s has more than %s characters; check that it is the right file"
                  .formatted(file, MAX_CHARS));
        }
      }
    } catch (IOException e) {
      throw new TextFileException(file, e);
    }
    return text.substring(!text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK ? 1 : 0);
  }

  static void check(Path file, int number, String line) throws TextFileException {
    // Report NUL first. A binary file also has undecodable bytes, but must not be called Latin-1.
    int[] codePoints = line.indexOf(0) >= 0 ? new int[] {0} : line.codePoints().toArray();
    for (int codePoint : codePoints) {
      String problem = problem(codePoint);
      if (problem != null) {
        throw new TextFileException(file, number, problem);
      }
    }
  }

  /** UTF-16 without a mark is recognised if it begins with an ASCII character. */
  private static Charset charset(byte[] head) {
    if (head.length < 2) {
      return UTF_8;
    }
    int first = head[0] & 0xFF;
    int second = head[1] & 0xFF;
    if ((first == 0xFF && second == 0xFE) || (first != 0 && second == 0)) {
      return UTF_16LE;
    }
    return (first == 0xFE && second == 0xFF) || (first == 0 && second != 0) ? UTF_16BE : UTF_8;
  }
}
