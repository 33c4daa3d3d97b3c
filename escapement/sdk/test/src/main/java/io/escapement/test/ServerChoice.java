package io.escapement.test;

import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/**
 * The servers that the system properties ask for.
 *
 * @param settings for Escapement's process, with their names as in its settings file
 */
record ServerChoice(Source source, Map<String, String> settings) {

  enum Source {
    EMBEDDED,
    CONTAINERS,
    GIVEN
  }

  static final String LEDGER_URL = "ledger.url";
  static final String KAFKA = "kafka.bootstrap-servers";
  private static final String KAFKA_ENABLED = "kafka.enabled";
  private static final String USER = "ledger.user";
  private static final String PASSWORD = "ledger.password";

  /** Not "escapement.", because the Spring Boot starter refuses unknown properties there. */
  private static final String PREFIX = "escapement-test.";

  /** {@code kafka} is the application's wish, which a system property overrides. */
  static ServerChoice of(Properties properties, boolean kafka) {
    Map<String, String> settings = new TreeMap<>();
    if (!kafka) {
      settings.put(KAFKA_ENABLED, "false");
    }
    for (String name : properties.stringPropertyNames()) {
      if (name.startsWith(PREFIX)) {
        settings.put(name.substring(PREFIX.length()), properties.getProperty(name));
      }
    }
    Source source = parse(settings.getOrDefault("servers", "embedded"));
    settings.remove("servers");
    ServerChoice choice = new ServerChoice(source, settings);
    if (source == Source.GIVEN) {
      for (String name : choice.hasKafka() ? List.of(LEDGER_URL, KAFKA) : List.of(LEDGER_URL)) {
        if (!settings.containsKey(name)) {
          throw new IllegalStateException("given servers need an address; add -D" + PREFIX + name);
        }
      }
    } else {
      for (String name : List.of(LEDGER_URL, KAFKA, USER, PASSWORD)) {
        if (settings.containsKey(name)) {
          throw new IllegalStateException(
              "%s%s is only for given servers; remove it, or use -D%sservers=given"
                  .formatted(PREFIX, name, PREFIX));
        }
      }
    }
    return choice;
  }

  boolean hasKafka() {
    return !"false".equalsIgnoreCase(settings.get(KAFKA_ENABLED));
  }

  String user() {
    return settings.getOrDefault(USER, "postgres");
  }

  String password() {
    return settings.getOrDefault(PASSWORD, "");
  }

  /** Whether the broker needs neither TLS nor a login. */
  boolean isPlaintext() {
    return settings
        .getOrDefault("kafka.security.protocol", "PLAINTEXT")
        .equalsIgnoreCase("PLAINTEXT");
  }

  private static Source parse(String value) {
    return switch (value) {
      case "embedded" -> Source.EMBEDDED;
      case "containers" -> Source.CONTAINERS;
      case "given" -> Source.GIVEN;
      default ->
          throw new IllegalStateException(
              PREFIX + "servers is '" + value + "'; use embedded, containers or given");
    };
  }
}
