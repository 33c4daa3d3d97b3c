package io.escapement.spring;

import io.escapement.api.Channel;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.ConfigLoader;
import io.escapement.config.Key;
import io.escapement.dispatcher.DispatcherException;
import io.escapement.dispatcher.http.HttpChannel;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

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
    // Of two spellings, the first is from the source with precedence.
    Map<String, String> settings = new TreeMap<>();
    given.forEach((name, value) -> settings.putIfAbsent(key(name), value));
    LedgerDefaults.addTo(settings, context);
    KafkaDefaults.addTo(settings, context);
    // Without an id, our clients would take numbers from the application's, and so rename their meters.
 settings.putIfAbsent("kafka.client.id", ClientLogs.CLIENT_ID);
 return Config.of(settings);
  }

  /** The channels {@code escapement.channels.NAME.*}, with the keys of a channel's file. */
  static List<Channel> channels(Environment environment) {
    String prefix = PREFIX + "." + CHANNELS;
    ResolvableType settings =
        ResolvableType.forClassWithGenerics(Map.class, String.class, String.class);
    ResolvableType byName =
        ResolvableType.forClassWithGenerics(
            Map.class, ResolvableType.forClass(String.class), settings);
    return Binder.get(environment)
        .bind(prefix, Bindable.<Map<String, Map<String, String>>>of(byName))
        .orElseGet(Map::of)
        .entrySet()
        .stream()
        .map(one -> channel(prefix + "." + one.getKey(), one.getKey(), one.getValue()))
        .toList();
  }

  private static Channel channel(String origin, String name, Map<String, String> properties) {
    requireHttpClient(origin);
    Map<String, String> settings = new TreeMap<>();
    properties.forEach((key, value) -> put(settings, key, value));
    try {
      return HttpChannel.of(origin, name, settings);
    } catch (DispatcherException e) {
      throw new ConfigException(String.valueOf(e.getMessage()), e);
    }
  }

  /** The elements of a list have names like {@code queues.0}. */
  private static void put(Map<String, String> settings, String name, String value) {
    settings.merge(name.replaceFirst("\\.\\d+$", ""), value, (first, next) -> first + "," + next);
  }

  private static boolean isOther(String name) {
    return ConfigLoader.isOther(ConfigLoader.VARIABLE_PREFIX + Key.variableName(name));
  }

  /** Without it, Spring's own clients would change when an application adds the starter. */
  static void requireHttpClient(String origin) {
    if (!ClassUtils.isPresent("org.apache.hc.client5.http.classic.HttpClient", null)) {
      throw new ConfigException(
          origin + ": add the dependency org.apache.httpcomponents.client5:httpclient5");
    }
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
