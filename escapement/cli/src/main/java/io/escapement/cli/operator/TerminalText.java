package io.escapement.cli.operator;

import io.escapement.ledger.Texts;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Prepares users' text for a terminal, which would obey its control characters. */
final class TerminalText {

  /** Control characters, and characters that separate lines or change the direction of writing. */
  private static final Pattern CONTROL =
      Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\u202a-\\u202e\\u2066-\\u2069]");

  private static final Pattern CONTROL_BUT_LAYOUT =
      Pattern.compile("(?![\\n\\t])" + CONTROL.pattern());

  private TerminalText() {}

  /** Replaces control characters by escapes, as Java writes them. */
  static String line(String text) {
    return escape(CONTROL.matcher(text));
  }

  /** The same, but keeps line breaks and tabs, for stack traces. */
  static String lines(String text) {
    return escape(CONTROL_BUT_LAYOUT.matcher(text.replace("\r\n", "\n")));
  }

  private static String escape(Matcher controls) {
    return controls.replaceAll(found -> "\\\\u%04x".formatted((int) found.group().charAt(0)));
  }

  /** An argument that a shell reads back as the same text. */
  static String shellWord(String text) {
    if (!CONTROL.matcher(text).find()) {
      return Texts.shellWord(text);
    }
    StringBuilder word = new StringBuilder("$'");
    for (byte one : text.getBytes(StandardCharsets.UTF_8)) {
      boolean plain = one >= ' ' && one <= '~' && one != '\'' && one != '\\';
      word.append(plain ? Character.toString(one) : "\\%03o".formatted(one & 0xff));
    }
    return word.append('\'').toString();
  }

  /** An option with its value, which must not be taken for another option or an argument file. */
  static String option(String name, String value) {
    return name + (value.startsWith("-") || value.startsWith("@") ? "=" : " ") + shellWord(value);
  }

  static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
