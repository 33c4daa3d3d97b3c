package io.escapement.spring;

import io.escapement.boot.KafkaDefaults;
import io.escapement.boot.LedgerDefaults;
import io.escapement.config.Config;
import io.escapement.config.ConfigLoader;
import io.escapement.config.Key;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;

/** Reads the properties {@code escapement.*}. */
final class Properties {

  private static final String PREFIX = "escapement";
  private static final String CHANNELS = "channels";

  /** Properties that only applications have. */
  private static final List<String> OWN =
      List.of(
          CHANNELS + ".",
          "client.tenant",
          "dev.",
          "dispatcher.enabled",
          "server.enabled",
          "tasks.mdc",
          "tasks.queue",
          "tasks.source",
          "tasks.tenant",
          "tasks.transaction");

  private Properties() {}

  static Config config(ApplicationContext context) {
    Map<String, String> given = new LinkedHashMap<>();
    Binder.get(context.getEnvironment())
        .bind(PREFIX, Bindable.mapOf(String.class, String.class))
        .orElseGet(Map::of)
        .forEach(
            (name, value) -> {
              if (OWN.stream().noneMatch(name::startsWith) && !isOther(name)) {
                put(given, name, value);
              }
            });
    // If a setting has two spellings, keep the first: its source has the higher precedence.
    Map<String, String> settings = new TreeMap<>();
    given.forEach((name, value) -> settings.putIfAbsent(key(name), value));
    LedgerDefaults.addTo(settings, context);
    KafkaDefaults.addTo(settings, context);
    // Without an id, our clients would share the automatic numbering with the application's
    // clients. That would change the ids in the application's meters.
    settings.putIfAbsent("kafka.client.id", "escapement");
    return Config.of(settings);
  }

  /** The elements of a list have names like {@code queues.0}. */
  static void put(Map<String, String> settings, String name, String value) {
    settings.merge(name.replaceFirst("\\.\\d+$", ""), value, (first, next) -> first + "," + next);
  }

  private static boolean isOther(String name) {
    return ConfigLoader.isOther(ConfigLoader.VARIABLE_PREFIX + Key.variableName(name));
  }

  /** Environment variables have dots or nothing where the setting has hyphens. */
  private static String key(String name) {
    return Arrays.stream(Key.values())
        .map(Key::key)
        .filter(
            key ->
                key.replace('-', '.').equals(name) || key.replace("-", "").equalsIgnoreCase(name))
        .findFirst()
        .orElse(name);
  }
}
