package io.escapement.boot;

import io.escapement.config.Key;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.config.types.Password;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.context.ApplicationContext;

/** Lets Escapement's own clients reach Kafka as those of Spring for Apache Kafka do. */
public final class KafkaDefaults {
  private static final Pattern SECURITY =
      Pattern.compile("(security|sasl|ssl)\\..*|client.dns.lookup");
  private static final String BROKERS = "bootstrap.servers";
  private static final String BOOT_DEFAULT = "localhost:9092";
  private static final String BUNDLE = SslBundle.class.getName();

  private KafkaDefaults() {}

  /** Fills in missing settings from the application's clients, if these use the same brokers. */
  public static void addTo(Map<String, String> settings, ApplicationContext context) {
    String key = Key.KAFKA_BOOTSTRAP_SERVERS.key();
    if ("false".equalsIgnoreCase(settings.get(Key.KAFKA_ENABLED.key()))
        || (settings.containsKey(key) && settings.containsKey("kafka.security.protocol"))) {
      return;
    }
    BootBeans beans = new BootBeans(context);
    Map<Object, Object> common = common(beans);
    List<Map<?, ?>> clients = new ArrayList<>(factories(beans));
    clients.addFirst(common);
    clients.removeIf(client -> client.get(BROKERS) == null);
    if (clients.isEmpty()) {
      return;
    }
    String brokers = settings.computeIfAbsent(key, absent -> usualBrokers(clients, context));
    clients.removeIf(
        client -> Collections.disjoint(addresses(text(client.get(BROKERS))), addresses(brokers)));

    boolean hasCommon = clients.remove(common);
    Map<String, Object> security = ofClients(clients, settings.keySet());
    if (hasCommon) {
      addCommon(security, security(common));
    }
    if (hasCommon || !clients.isEmpty()) {
      beans.of("kafka", "KafkaProperties").ifPresent(kafka -> addJaas(security, kafka));
    }
    security.forEach((name, value) -> settings.putIfAbsent("kafka." + name, text(value)));
  }

  /** An application may have set up only its consumers, or only its producers. */
  private static Map<String, Object> ofClients(List<Map<?, ?>> clients, Set<String> own) {
    Map<String, Object> security = new TreeMap<>();
    clients.stream()
        .map(KafkaDefaults::security)
        .max(Comparator.comparingInt(Map::size))
        .ifPresent(security::putAll);
    if (security.remove(BUNDLE) instanceof SslBundle bundle) {
      security.keySet().removeIf(name -> name.matches("ssl\\.(engine|key|truststore).*"));
      security.putAll(BundleSettings.of(bundle, own));
    }
    for (String store : List.of("ssl.truststore", "ssl.key")) {
      if (own.stream()
          .anyMatch(name -> name.matches("kafka." + store + ".*\\.(location|certificates|key)"))) {
        security.keySet().removeIf(name -> name.startsWith(store));
      }
    }
    return security;
  }

  private static void addCommon(Map<String, Object> security, Map<String, Object> shared) {
    shared.forEach(security::putIfAbsent);
    // Escapement reads and writes, so it prefers the common login to that of one kind of client.
    if (shared.containsKey("sasl.jaas.config")) {
      shared.keySet().removeIf(name -> !name.startsWith("sasl."));
      security.putAll(shared);
    }
  }

  private static Map<Object, Object> common(BootBeans beans) {
    Map<Object, Object> common = new HashMap<>();
    beans
        .of("kafka", "KafkaProperties")
        .ifPresent(
            kafka -> {
              common.putAll(map(kafka, "properties"));
              if (BootBeans.read(kafka, "security.protocol") instanceof String protocol) {
                common.put("security.protocol", protocol);
              }
            });
    beans
        .of("kafka", "KafkaConnectionDetails")
        .ifPresent(
            details -> common.put(BROKERS, text(BootBeans.read(details, "bootstrapServers"))));
    return common;
  }

  /** The factories know all that Boot, customizers and the application's code have set. */
  private static List<Map<?, ?>> factories(BootBeans beans) {
    return Stream.of("ConsumerFactory", "ProducerFactory", "KafkaAdmin")
        .flatMap(type -> beans.all("org.springframework.kafka.core." + type).stream())
        .<Map<?, ?>>map(factory -> map(factory, "configurationProperties"))
        .toList();
  }

  private static String usualBrokers(List<Map<?, ?>> clients, ApplicationContext context) {
    boolean chosen = context.getEnvironment().containsProperty("spring.kafka.bootstrap-servers");
    return clients.stream()
        .map(client -> text(client.get(BROKERS)))
        .filter(brokers -> chosen || !brokers.equals(BOOT_DEFAULT))
        .findFirst()
        .orElse(BOOT_DEFAULT);
  }

  private static List<String> addresses(String brokers) {
    return Stream.of(brokers.split(",", -1))
        .map(one -> one.strip().replaceFirst(".*://", ""))
        .filter(one -> !one.isEmpty())
        .toList();
  }

  private static Map<String, Object> security(Map<?, ?> client) {
    Map<String, Object> security = new TreeMap<>();
    client.forEach(
        (key, value) -> {
          String name = key.toString();
          if (name.equals(BUNDLE)
              || name.startsWith("config.providers")
              || (SECURITY.matcher(name).matches()
                  && ConsumerConfig.configNames().contains(name))) {
            security.put(name, value);
          }
        });
    return security;
  }

  /** Spring installs this JAAS login only after all beans are created, too late for our client. */
  private static void addJaas(Map<String, Object> security, Object kafka) {
    if (Boolean.TRUE.equals(BootBeans.read(kafka, "jaas.enabled"))
        && System.getProperty("java.security.auth.login.config") == null) {
      StringBuilder login = new StringBuilder(text(BootBeans.read(kafka, "jaas.loginModule")));
      login
          .append(' ')
          .append(text(BootBeans.read(kafka, "jaas.controlFlag")).toLowerCase(Locale.ROOT));
      map(kafka, "jaas.options")
          .forEach(
              (name, value) ->
                  login.append(
                      " %s=\"%s\"".formatted(name, text(value).replaceAll("[\"\\\\]", "\\\\$0"))));
      security.putIfAbsent("sasl.jaas.config", login + ";");
    }
  }

  private static Map<?, ?> map(Object bean, String property) {
    return BootBeans.read(bean, property) instanceof Map<?, ?> map ? map : Map.of();
  }

  private static String text(@Nullable Object value) {
    return switch (Objects.requireNonNullElse(value, "")) {
      case Collection<?> list ->
          list.stream().map(KafkaDefaults::text).collect(Collectors.joining(","));
      case Class<?> type -> type.getName();
      case Password password -> password.value();
      case Object other -> other.toString();
    };
  }
}
