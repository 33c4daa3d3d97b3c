package io.escapement.dev;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;

/** An application's login on servers for development or tests. It may use all sources and kinds. */
public final class ApplicationLogin {

  /**
   * Lets the channel {@code kafka} publish to every topic, unless a script has defined it. Run it
   * after the scripts. A prefix can't be empty, so there is one for each first character.
   */
  public static final String ALLOW_TOPICS =
      """
      select escapement.define_kafka_channel('kafka',
        array(select chr(c) || '*' from generate_series(1, 127) c where chr(c) ~ '[A-Za-z0-9._-]'))
      from escapement.settings
      where kafka and (
        exists (select from escapement.kind where name = 'kafka' and topics = '{demo.reminders}')
        or not exists (select from escapement.kind where name = 'kafka'
                       union all select from escapement.channel where name = 'kafka'))""";

  /** The same for all contexts of a JVM, because they share the login. */
  private static final String PASSWORD = UUID.randomUUID().toString();

  private static final Pattern RESERVED =
      Pattern.compile("|postgres|public|none|pg_.*|escapement(_.*)?|information_schema");

  /** PostgreSQL allows 63 bytes, and a prefix may be added. */
  private static final int MAX_NAME = 36;

  private static final String BROKERS = "spring.kafka.bootstrap-servers";
  private static final String KAFKA_ENABLED = "escapement.kafka.enabled";

  private final boolean sharedServer;
  private final Environment environment;
  private final String name;

  /**
   * Names the login after {@code spring.application.name}.
   *
   * @param prefix empty unless the server is shared. With a prefix, the login can't create roles
   */
  public ApplicationLogin(Environment environment, String prefix) {
    this.environment = environment;
    this.sharedServer = !prefix.isEmpty();
    this.name = prefix + nameFor(environment.getProperty("spring.application.name", "application"));
  }

  /** The application's {@code escapement.kafka.enabled}, if it is set. */
  public static Optional<Boolean> wantsKafka(Environment environment) {
    return Optional.ofNullable(
        Binder.get(environment).bind(KAFKA_ENABLED, Boolean.class).orElse(null));
  }

  static String nameFor(String application) {
    String plain =
        application.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "_").replaceAll("^_|_$", "");
    String name = RESERVED.matcher(plain).matches() ? "app_" + plain : plain;
    return name.substring(0, Math.min(name.length(), MAX_NAME));
  }

  String name() {
    return name;
  }

  /** Points the application's own Kafka clients at the broker, unless the application names one. */
  static void offerBroker(ConfigurableEnvironment environment, UpProcess servers) {
    environment
        .getPropertySources()
        .addLast(
            new MapPropertySource("escapementBroker", Map.of(BROKERS, servers.bootstrapServers())));
  }

  /** Creates the login if it is missing, and returns the properties with which to use it. */
  public Map<String, Object> setUp(UpProcess servers, String superuser, String superuserPassword) {
    try (Connection connection =
            DriverManager.getConnection(servers.jdbcUrl(), superuser, superuserPassword);
        PreparedStatement setUp =
            connection.prepareStatement(
                "select escapement.setup_application(?, ?, p_kinds => '{*}');"
                    + " select escapement.grant_source(?, '');"
                    + ownDatabase())) {
      setUp.setString(1, name);
      setUp.setString(2, PASSWORD);
      setUp.setString(3, name);
      setUp.execute();
    } catch (SQLException e) {
      throw new IllegalStateException(
          "the login " + name + " could not be set up: " + e.getMessage(), e);
    }
    return properties(servers);
  }

  /** Overrides what the environment has by now of the application's real servers. */
  public Map<String, Object> properties(UpProcess servers) {
    Map<String, Object> properties = new HashMap<>();
    properties.put("spring.datasource.url", servers.jdbcUrl());
    properties.put("spring.datasource.username", name);
    properties.put("spring.datasource.password", PASSWORD);
    properties.put(KAFKA_ENABLED, String.valueOf(servers.hasKafka()));
    if (servers.hasKafka()) {
      properties.put("escapement.kafka.bootstrap-servers", servers.bootstrapServers());
    }
    properties.put("escapement.topics.prefix", servers.topicsPrefix());
    // These servers have ingest and a relay, and none of the TLS of the application's own brokers.
    properties.put("escapement.server.enabled", "false");
    if (!sharedServer || !environment.containsProperty("escapement.kafka.security.protocol")) {
      properties.put("escapement.kafka.security.protocol", "PLAINTEXT");
    }
    // Otherwise these would go on using the application's real database or login.
    for (String client : List.of("escapement.ledger", "spring.flyway", "spring.liquibase")) {
      if (client.equals("escapement.ledger")
          || environment.containsProperty(client + ".url")
          || environment.containsProperty(client + ".user")
          || environment.containsProperty(client + ".password")) {
        properties.put(client + ".url", servers.jdbcUrl());
        properties.put(client + ".user", name);
        properties.put(client + ".password", PASSWORD);
      }
    }
    Map<String, String> ifSet = new HashMap<>();
    ifSet.put("escapement.ledger.direct-url", servers.jdbcUrl());
    for (String pool : List.of("hikari", "tomcat", "dbcp2", "oracleucp")) {
      String prefix = "spring.datasource." + pool;
      ifSet.put(prefix + (pool.equals("hikari") ? ".jdbc-url" : ".url"), servers.jdbcUrl());
      ifSet.put(prefix + (pool.equals("oracleucp") ? ".user" : ".username"), name);
      ifSet.put(prefix + ".password", PASSWORD);
    }
    if (!sharedServer) {
      ifSet.put("spring.datasource.hikari.data-source-properties.sslmode", "disable");
      ifSet.put("spring.datasource.hikari.data-source-properties.ssl", "false");
    }
    ifSet.keySet().removeIf(property -> !environment.containsProperty(property));
    properties.putAll(ifSet);
    return properties;
  }

  /**
   * Gives the login the rights of the database's owner, which migrations usually assume. The owner
   * is a role, because several logins can share a database. The role's name begins with the
   * database's name, so that it is dropped with the database.
   */
  private String ownDatabase() {
    return """
      do $$ declare r text := current_database() || '__owner'; begin
        if to_regrole(quote_ident(r)) is null then
          execute format('create role %%I', r);
          execute format('alter database %%I owner to %%I', current_database(), r);
        end if;
        execute format('grant %%I to "%1$s"', r);
        alter role "%1$s" %2$s;
      end $$"""
        .formatted(name, sharedServer ? "nocreaterole" : "createrole");
  }
}
