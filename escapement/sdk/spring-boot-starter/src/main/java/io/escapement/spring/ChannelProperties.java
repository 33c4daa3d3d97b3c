package io.escapement.spring;

import io.escapement.api.Channel;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.dispatcher.DispatcherException;
import io.escapement.dispatcher.http.HttpChannel;
import io.escapement.ledger.ChannelDefinition;
import io.escapement.ledger.Contract;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;

/** Reads {@code escapement.channels.NAME.*}: a contract with its times, and the keys of a file. */
final class ChannelProperties {

  static final String PREFIX = "escapement.channels";

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final List<String> DECLARING =
      List.of("contract", "timeout", "settle", "key-retention");

  private final Map<String, Map<String, String>> declaring = new TreeMap<>();
  private final Map<String, Map<String, String>> http = new TreeMap<>();

  ChannelProperties(Environment environment) {
    ResolvableType settings =
        ResolvableType.forClassWithGenerics(Map.class, String.class, String.class);
    ResolvableType byName =
        ResolvableType.forClassWithGenerics(
            Map.class, ResolvableType.forClass(String.class), settings);
    Binder.get(environment)
        .bind(PREFIX, Bindable.<Map<String, Map<String, String>>>of(byName))
        .orElseGet(Map::of)
        .forEach((name, keys) -> keys.forEach((key, value) -> add(name, key, value)));
  }

  private void add(String channel, String key, String value) {
    for (String known : DECLARING) {
      if (known.replace("-", "").equalsIgnoreCase(key.replaceAll("[-._]", ""))) {
        // The source with the highest precedence comes first, in whatever spelling.
        declaring
            .computeIfAbsent(channel, any -> new HashMap<>())
            .putIfAbsent(known, value.strip());
        return;
      }
    }
    Properties.put(http.computeIfAbsent(channel, any -> new TreeMap<>()), key, value);
  }

  /** The channels that have a contract or a time. */
  Set<String> declared() {
    return declaring.keySet();
  }

  /** The keys of a channel that make it an HTTP channel. */
  Set<String> httpKeys(String channel) {
    return http.getOrDefault(channel, Map.of()).keySet();
  }

  /** New channels, which the caller closes. */
  List<Channel> openHttp() {
    List<Channel> opened = new ArrayList<>();
    try {
      http.forEach((name, keys) -> opened.add(HttpChannel.of(PREFIX + "." + name, name, keys)));
    } catch (DispatcherException e) {
      opened.forEach(Channel::close);
      throw new ConfigException(String.valueOf(e.getMessage()), e);
    }
    return opened;
  }

  /** A channel's properties, with the attributes of its {@link OnSend} method as defaults. */
  ChannelDefinition definition(String channel, @Nullable BeanMethod method) {
    Map<String, String> values = new HashMap<>(declaring.getOrDefault(channel, Map.of()));
    String origin = PREFIX + "." + channel;
    if (method != null && method.annotation() instanceof OnSend code) {
      origin = values.isEmpty() ? method.title() : method.title() + " with " + origin;
      values.putIfAbsent("contract", code.contract().name());
      values.putIfAbsent("timeout", code.timeout());
      values.putIfAbsent("settle", code.settle());
      values.putIfAbsent("key-retention", code.keyRetention());
    }
    try {
      return parse(channel, values);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(origin + ": " + e.getMessage(), e);
    }
  }

  private static ChannelDefinition parse(String channel, Map<String, String> values) {
    String text = values.getOrDefault("contract", "");
    if (!text.matches("(?i)idempotent|queryable|opaque")) {
      throw new IllegalArgumentException(
          "contract is %s; set it to idempotent, queryable or opaque"
              .formatted(text.isEmpty() ? "missing" : "'" + text + "'"));
    }
    Contract contract = Contract.valueOf(text.toUpperCase(Locale.ROOT));
    Duration settle = time(values, "settle");
    if ((contract == Contract.QUERYABLE) != (settle != null)) {
      throw new IllegalArgumentException(
          settle == null
              ? "settle is missing; set it to the time after which a query is sure to find a call"
              : "settle is only for the contract queryable; remove it");
    }
    Duration retention = time(values, "key-retention");
    if (retention != null && contract != Contract.IDEMPOTENT) {
      throw new IllegalArgumentException(
          "key-retention is only for the contract idempotent; remove it");
    }
    Duration timeout = Objects.requireNonNullElse(time(values, "timeout"), DEFAULT_TIMEOUT);
    return new ChannelDefinition(channel, contract, timeout, settle, retention);
  }

  private static @Nullable Duration time(Map<String, String> values, String key) {
    String text = values.getOrDefault(key, "");
    try {
      return text.isEmpty() ? null : Config.parseTime(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(key + " is '" + text + "'; " + e.getMessage(), e);
    }
  }
}
