package io.escapement.text;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/** Reads a file of settings or of a channel, in the syntax of {@link Properties}. */
public final class PropertiesFile {

  /**
   * A key and its value, without the white space around it.
   *
   * @param line where the entry begins, from 1
   */
  public record Entry(String key, String value, int line) {}

  private PropertiesFile() {}

  /** The entries in the order of the file. A key that is set twice is an error. */
  public static List<Entry> read(Path file) throws TextFileException {
    List<String> lines = TextFile.read(file).lines().toList();
    List<Entry> entries = new ArrayList<>();
    Map<String, Integer> seen = new HashMap<>();
    for (int next = 0; next < lines.size(); ) {
      int first = next++;
      while (!isComment(lines.get(first))
          && continues(lines.get(next - 1))
          && next < lines.size()) {
        next++;
      }
      Properties one = parse(file, first + 1, String.join("\n", lines.subList(first, next)));
      for (String key : one.stringPropertyNames()) {
        Integer earlier = seen.putIfAbsent(key, first + 1);
        if (earlier != null) {
          throw new TextFileException(
              file, first + 1, key + " is set twice, also in line " + earlier + "; keep one");
        }
        entries.add(new Entry(key, one.getProperty(key, "").strip(), first + 1));
      }
    }
    return entries;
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

  private static boolean isComment(String line) {
    String text = line.stripLeading();
    return text.startsWith("#") || text.startsWith("!");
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
