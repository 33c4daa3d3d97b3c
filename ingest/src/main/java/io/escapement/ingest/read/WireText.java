package io.escapement.ingest.read;

import io.escapement.ledger.Limits;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Validates text from records, and makes it safe for log lines, receipts and the database. */
public final class WireText {

  /** Longer texts are cut in reasons and log lines. */
  private static final int QUOTED_CHARS = 80;

  private WireText() {}

  /** Null if the bytes are not UTF-8. */
  static @Nullable String decode(byte[] bytes) {
    try {
      // A new decoder reports what is malformed; the charset's own decode replaces it.
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      return null;
    }
  }

  /** Rejects a text that has a {@link #problem}. */
  static void require(String name, String text, int maxBytes) throws InvalidAttribute {
    String problem = problem(text, maxBytes);
    if (problem != null) {
      throw new InvalidAttribute(name, problem);
    }
  }

  /** Why a text is not a valid CloudEvents string or is too long; null if it is valid. */
  static @Nullable String problem(String text, int maxBytes) {
    if (text.isEmpty()) {
      return "empty";
    }
    if (text.length() > maxBytes) {
      return "longer than " + maxBytes + " bytes";
    }
    for (int i = 0; i < text.length(); ) {
      int point = text.codePointAt(i);
      if (Character.isISOControl(point)) {
        return "has the control character " + hex(point);
      }
      if (isSurrogate(point)) {
        return "has the unpaired surrogate " + hex(point);
      }
      if (isNonCharacter(point)) {
        return "has the noncharacter " + hex(point);
      }
      i += Character.charCount(point);
    }
    return text.getBytes(StandardCharsets.UTF_8).length > maxBytes
        ? "longer than " + maxBytes + " bytes"
        : null;
  }

  static boolean isContentType(@Nullable String text) {
    return text != null && problem(text, Limits.CONTENT_TYPE_BYTES) == null;
  }

  /** Whether these ASCII letters are somewhere in the bytes. */
  static boolean contains(byte[] value, String letters) {
    int last = value.length - letters.length();
    for (int start = 0; start <= last; start++) {
      int same = 0;
      while (same < letters.length() && value[start + same] == letters.charAt(same)) {
        same++;
      }
      if (same == letters.length()) {
        return true;
      }
    }
    return false;
  }

  /** Makes a text short and printable, on one line. */
  public static String shorten(@Nullable String text) {
    if (text == null) {
      return "null";
    }
    StringBuilder plain = new StringBuilder();
    int i = 0;
    while (i < text.length() && plain.length() < QUOTED_CHARS) {
      int point = text.codePointAt(i);
      if (Character.isISOControl(point) || isSurrogate(point) || isNonCharacter(point)) {
        plain.append('<').append(hex(point)).append('>');
      } else {
        plain.appendCodePoint(point);
      }
      i += Character.charCount(point);
    }
    if (i < text.length()) {
      plain.append("… (").append(text.length()).append(" characters)");
    }
    return plain.toString();
  }

  static String quote(@Nullable String text) {
    return "'" + shorten(text) + "'";
  }

  private static boolean isSurrogate(int point) {
    return point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE;
  }

  private static boolean isNonCharacter(int point) {
    return (point & 0xFFFE) == 0xFFFE || (point >= 0xFDD0 && point <= 0xFDEF);
  }

  private static String hex(int point) {
    return String.format("U+%04X", point);
  }
}
