package io.escapement.test;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.support.ResourcePropertySource;

/**
 * Overrides the properties that lead to the application's real Kafka. Those that the test itself
 * sets stay.
 *
 * @param broker the address of Escapement's broker
 * @param plaintext false for given servers with TLS or a login, where clients need their settings
 */
record BrokerProperties(ConfigurableEnvironment environment, String broker, boolean plaintext) {

  static final String BROKERS = "spring.kafka.bootstrap-servers";

  /** Of an annotation, {@code @DynamicPropertySource}, TestPropertyValues and Testcontainers. */
  private static final Set<String> TEST_SOURCES =
      Set.of(
          ServersCustomizer.SOURCE,
          "Inlined Test Properties",
          "Dynamic Test Properties",
          "test",
          "testcontainersPropertySource");

  private static final Pattern ADDRESS =
      Pattern.compile("(?i)(?!escapement).*(bootstrap.?servers|kafka\\.binder\\.brokers)");

  /** A schema registry has settings with the same endings. */
  private static final String OF_A_CLIENT =
      "(?!.*registry)(spring|escapement)\\..*kafka\\.(.*\\.)?";

  private static final Pattern PROTOCOL = Pattern.compile(OF_A_CLIENT + "security\\.protocol");

  /** PLAINTEXT does not use them, but they may name files that only production has. */
  private static final Pattern SECRET =
      Pattern.compile(
          OF_A_CLIENT
              + "(sasl\\.jaas\\.config|ssl\\..*(bundle|location|password|key|certificates|chain))");

  /**
   * Call it when all sources are loaded.
   *
   * @param embeddedKafka whether the test has {@code @EmbeddedKafka}
   */
  void override(boolean embeddedKafka) {
    String usual = embeddedKafka ? "${spring.embedded.kafka.brokers}" : broker;
    List<String> names = names();
    Map<String, Object> values = new HashMap<>();
    for (String name : names) {
      if (ADDRESS.matcher(name).matches()) {
        // Spring's follow a broker that the test names. The application's may be what names it.
        String value = name.startsWith("spring.") ? "${" + BROKERS + "}" : usual;
        values.put(name, value);
        // An environment variable has dots for hyphens.
        if (name.matches("spring\\.kafka\\.(consumer|producer|streams)\\.bootstrap\\.servers")) {
          values.put(name.replace(".servers", "-servers"), value);
        }
      }
    }
    values.put(BROKERS, usual);
    MapPropertySource overrides = new MapPropertySource("escapementTestBrokers", values);
    insertBelowTheTest(overrides);

    if (plaintext && isEscapements(resolved(() -> environment.getProperty(BROKERS)))) {
      for (String name : names) {
        if (PROTOCOL.matcher(name).matches()) {
          values.put(name, "PLAINTEXT");
        } else if (SECRET.matcher(name).matches()) {
          values.put(name, "");
        }
      }
      insertBelowTheTest(new MapPropertySource(overrides.getName(), values));
    }
  }

  boolean isEscapements(@Nullable Object brokers) {
    Set<String> addresses = brokers == null ? Set.of() : addresses(brokers);
    return !addresses.isEmpty() && addresses(broker).containsAll(addresses);
  }

  /** Whether a property of the test itself, with any name, has this address. */
  boolean isNamedByTheTest(String address) {
    for (PropertySource<?> source : testSources()) {
      if (source instanceof EnumerablePropertySource<?> listed) {
        for (String name : listed.getPropertyNames()) {
          if (addresses(resolved(() -> listed.getProperty(name))).contains(address)) {
            return true;
          }
        }
      }
    }
    return false;
  }

  /** Kafka takes a list, or a text with commas. */
  static Set<String> addresses(Object brokers) {
    Stream<?> parts = brokers instanceof Collection<?> list ? list.stream() : Stream.of(brokers);
    return parts
        .flatMap(part -> Stream.of(part.toString().split(",", -1)))
        .map(one -> one.strip().replaceFirst(".*://", ""))
        .filter(one -> !one.isEmpty())
        .collect(Collectors.toSet());
  }

  private String resolved(Supplier<@Nullable Object> value) {
    try {
      return environment.resolvePlaceholders(String.valueOf(value.get()));
    } catch (RuntimeException notYet) {
      // It is the address of a container or an embedded broker that has not started.
      return "";
    }
  }

  /** As written, for {@code @Value}, and as Spring Boot binds them, without an index. */
  private List<String> names() {
    List<String> names = new ArrayList<>();
    for (PropertySource<?> source : environment.getPropertySources()) {
      if (source instanceof EnumerablePropertySource<?> listed) {
        names.addAll(List.of(listed.getPropertyNames()));
      }
    }
    for (Object source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource listed) {
        for (ConfigurationPropertyName name : listed) {
          names.add(
              name.toString().replaceFirst("\\[\\d+]$", "").replaceFirst("\\[([a-z.]+)]$", ".$1"));
        }
      }
    }
    return names;
  }

  /** Above all others, because a secret store or a configuration server may put itself first. */
  private void insertBelowTheTest(PropertySource<?> overrides) {
    MutablePropertySources sources = environment.getPropertySources();
    List<PropertySource<?>> ofTest = testSources();
    sources.addFirst(overrides);
    ofTest.reversed().forEach(sources::addFirst);
    ConfigurationPropertySources.attach(environment);
  }

  /** Only the files of {@code @TestPropertySource} come before the system properties. */
  private List<PropertySource<?>> testSources() {
    return environment.getPropertySources().stream()
        .takeWhile(
            source ->
                !source
                    .getName()
                    .equals(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME))
        .filter(
            source ->
                TEST_SOURCES.contains(source.getName()) || source instanceof ResourcePropertySource)
        .toList();
  }
}
