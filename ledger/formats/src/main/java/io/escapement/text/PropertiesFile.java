package io.escapement.text;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads a file of settings or of a channel, in the syntax of {@link Properties}. */
public final class PropertiesFile {

  /**
   * A key and its value, without the white space around it.
   *
   * @param line where the entry begins, from 1
   * @param warning why the value is probably not what its author meant, and the fix; never contains
   *     the value. Show it, also if the value is refused.
   */
  public record Entry(String key, String value, int line, @Nullable String warning) {}

  /** Includes invisible spaces from web pages, and the byte order marks of concatenated files. */
  private static final Pattern INDENT = Pattern.compile("^[\\h\\f\\uFEFF\\u200B]+");

  private static final Pattern KEY = Pattern.compile("^[^\\s=:]*\\s*[=:]?\\s*");
  private static final Pattern QUOTED = Pattern.compile("(?s)[\"'“‘„].*[\"'”’“]");
  private static final Pattern COMMENT = Pattern.compile("\\s#|^#(\\s|$)");
  private static final Pattern INVISIBLE_END =
      Pattern.compile("^[\\u00A0\\u200B\\uFEFF]|[\\u00A0\\u200B\\uFEFF]$");

  /** A backslash that is dropped, or one in a Windows path. */
  private static final Pattern LOST_BACKSLASH =
      Pattern.compile("\\\\[^tnrfu\\s=:#!\"']|^[A-Za-z]:\\\\");

  private PropertiesFile() {}

  /**
   * The entries in the order of the file. A key that is set twice is an error. Comments may be in
   * any encoding that extends ASCII.
   */
  public static List<Entry> read(Path file) throws TextFileException {
    Iterator<String> lines = TextFile.readUnchecked(file).lines().iterator();
    List<Entry> entries = new ArrayList<>();
    Map<String, Integer> seen = new HashMap<>();
    for (int number = 1; lines.hasNext(); number++) {
      String line = INDENT.matcher(lines.next()).replaceFirst("");
      if (line.isEmpty() || line.startsWith("#") || line.startsWith("!")) {
        continue;
      }
      int first = number;
      TextFile.check(file, number, line);
      StringBuilder written = new StringBuilder(line);
      while (continues(line) && lines.hasNext()) {
        line = lines.next();
        TextFile.check(file, ++number, line);
        written.append('\n').append(line);
      }
      if (written.indexOf("-----BEGIN ") >= 0 && written.indexOf("-----END ") < 0) {
        // Otherwise the next line would be quoted as an unknown key, and it can be part of a
        // private key.
        throw new TextFileException(
            file, first, "PEM text goes on in the next line; end each of its lines with \\n\\");
      }
      Properties one = parse(file, first, written.toString());
      for (String key : one.stringPropertyNames()) {
        Integer earlier = seen.putIfAbsent(key, first);
        if (earlier != null) {
          throw new TextFileException(
              file, first, key + " is set twice, also in line " + earlier + "; keep one");
        }
        entries.add(new Entry(key, one.getProperty(key, "").strip(), first, warning(written)));
      }
    }
    return entries;
  }

  /** Looks at the entry as it is written, so that an escape turns the warning off. */
  private static @Nullable String warning(CharSequence entry) {
    String value = KEY.matcher(entry).replaceFirst("").strip();
    if (COMMENT.matcher(value).find()) {
      return "# and the text after it are part of the value; move a comment to its own line, or"
          + " write \\# to keep it";
    }
    if (QUOTED.matcher(value).matches()) {
      return "the quotes are part of the value; remove them, or write \\ before the first to keep"
          + " them";
    }
    if (LOST_BACKSLASH.matcher(value.replace("\\\\", "/")).find()) {
      return "a single backslash is not part of the value; write a backslash as two";
    }
    if (INVISIBLE_END.matcher(value).find()) {
      return "the value begins or ends with an invisible character, such as a no-break space;"
          + " remove it";
    }
    return null;
  }

  private static Properties parse(Path file, int line, String entry) throws TextFileException {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(entry));
    } catch (IOException | IllegalArgumentException e) {
      throw new TextFileException(
          file, line, "a backslash begins an escape; write a backslash as two");
    }
    return properties;
  }

  /** Whether a line ends with a backslash that is not escaped itself. */
  private static boolean continues(String line) {
    int end = line.length();
    while (end > 0 && line.charAt(end - 1) == '\\') {
      end--;
    }
    return (line.length() - end) % 2 == 1;
  }
}
