package io.escapement.spring;

import io.escapement.config.Key;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * The settings of the servers that the application is connected to anyway. Boot 3.5 and 4 describe
 * them with equal types in different packages, so these are read by name.
 */
record KnownServers(ApplicationContext context) {

  private static final Pattern SECURITY = Pattern.compile("(security|sasl|ssl)\\..*");

  Map<String, String> ledger() {
    Map<String, String> settings = new TreeMap<>();
    bean("jdbc", "JdbcConnectionDetails")
        // The application's own database may be another product.
        .filter(
            details ->
                String.valueOf(read(details, "jdbcUrl"))
                    .matches("jdbc:(aws-wrapper:)?postgresql:.*"))
        .ifPresent(
            details -> {
              put(settings, Key.LEDGER_URL.key(), read(details, "jdbcUrl"));
              put(settings, Key.LEDGER_USER.key(), read(details, "username"));
              put(settings, Key.LEDGER_PASSWORD.key(), read(details, "password"));
            });
    return settings;
  }

  Map<String, String> kafka() {
    Map<String, String> settings = new TreeMap<>();
    Optional<Object> details = bean("kafka", "KafkaConnectionDetails");
    if (details.isEmpty()) {
      return settings;
    }
    List<?> brokers = (List<?>) Objects.requireNonNull(read(details.get(), "bootstrapServers"));
    settings.put(
        Key.KAFKA_BOOTSTRAP_SERVERS.key(),
        brokers.stream().map(String::valueOf).collect(Collectors.joining(",")));
    bean("kafka", "KafkaProperties")
        .ifPresent(
            kafka -> {
              ((Map<?, ?>) Objects.requireNonNull(read(kafka, "properties")))
                  .forEach(
                      (name, value) -> {
                        if (SECURITY.matcher(String.valueOf(name)).matches()) {
                          put(settings, "kafka." + name, value);
                        }
                      });
              put(settings, "kafka.security.protocol", read(kafka, "security.protocol"));
            });
    return settings;
  }

  private Optional<Object> bean(String technology, String type) {
    for (String place :
        List.of(technology + ".autoconfigure.", "autoconfigure." + technology + ".")) {
      String name = "org.springframework.boot." + place + type;
      if (ClassUtils.isPresent(name, context.getClassLoader())) {
        return Optional.ofNullable(
            context
                .getBeanProvider(ClassUtils.resolveClassName(name, context.getClassLoader()))
                .getIfAvailable());
      }
    }
    return Optional.empty();
  }

  private static @Nullable Object read(Object bean, String property) {
    return PropertyAccessorFactory.forBeanPropertyAccess(bean).getPropertyValue(property);
  }

  private static void put(Map<String, String> settings, String name, @Nullable Object value) {
    if (value != null) {
      settings.put(name, value.toString());
    }
  }
}
