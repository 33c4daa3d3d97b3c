package io.escapement.config;

/** Generates the documentation of the settings from {@link Key}. */
final class ConfigDocs {

  static final String BEGIN = "<!-- settings: generated from io.escapement.config.Key -->";
  static final String END = "<!-- end of settings -->";

  private static final int WIDTH = 78;

  private ConfigDocs() {}

  /** The tables in docs/reference/configuration.md. */
  static String markdown() {
    StringBuilder text = new StringBuilder();
    for (Key.Group group : Key.Group.values()) {
      text.append("\n### ").append(group.title()).append("\n\n");
      text.append("| setting | default | meaning |\n|---|---|---|\n");
      for (Key key : Key.values()) {
        if (key.group() == group) {
          String value = key.defaultValue().isEmpty() ? "(empty)" : "`" + key.defaultValue() + "`";
          text.append("| `").append(key.key()).append("` | ").append(value).append(" | ");
          text.append(key.description())
              .append(key.isSecret() ? " Never logged." : "")
              .append(" |\n");
        }
      }
    }
    return text.append("\n").toString();
  }

  /** Replaces the tables in a document. */
  static String update(String document) {
    int begin = document.indexOf(BEGIN) + BEGIN.length();
    int end = document.indexOf(END);
    if (begin < BEGIN.length() || end < begin) {
      throw new IllegalArgumentException("the markers are missing");
    }
    return document.substring(0, begin) + "\n" + markdown() + document.substring(end);
  }

  /** The settings file of the distribution. */
  static String exampleFile() {
    StringBuilder text = new StringBuilder();
    text.append(
        """
        # All settings of Escapement with their default values, commented out.
        # Environment variables (ESCAPEMENT_LEDGER_URL for ledger.url) and flags (--ledger-url)
        # override this file. Properties of Kafka's clients begin with "kafka.", for example:
        #kafka.security.protocol=SSL
        """);
    for (Key.Group group : Key.Group.values()) {
      text.append("\n## ").append(group.title().replace("`", "")).append('\n');
      for (Key key : Key.values()) {
        if (key.group() == group) {
          text.append('\n').append(comment(key.description().replace("`", "")));
          text.append('#').append(key.key()).append('=').append(key.defaultValue()).append('\n');
        }
      }
    }
    return text.toString();
  }

  private static String comment(String sentence) {
    StringBuilder lines = new StringBuilder();
    StringBuilder line = new StringBuilder("#");
    for (String word : sentence.split(" ", -1)) {
      if (line.length() + 1 + word.length() > WIDTH) {
        lines.append(line).append('\n');
        line = new StringBuilder("#");
      }
      line.append(' ').append(word);
    }
    return lines.append(line).append('\n').toString();
  }
}
