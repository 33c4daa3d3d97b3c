package io.escapement.ledger;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/** Opens connections to PostgreSQL. Its errors name the setting and the cure in one line. */
public final class Connections {

  private Connections() {}

  /**
   * Opens a pool of connections with a role, and with timeouts that keep a frozen process from
   * blocking others.
   *
   * @throws LedgerUnavailableException with one line that names the setting and the cure
   */
  static HikariDataSource open(LedgerConfig config, Role role, MeterRegistry registry) {
    String session = sessionSettings(config, role);
    try (Connection probe = connect(config);
        Statement statement = probe.createStatement()) {
      statement.execute(session);
      statement.execute("select from escapement.settings");
      if (Format1Conversion.isNeeded(probe)) {
        throw new LedgerUnavailableException(
            "ledger.url: the ledger at %s has format 1, of an earlier version; stop all parts, then run 'escapement migrate' to convert it"
                .formatted(withoutParameters(config.url())));
      }
    } catch (SQLException e) {
      throw unavailable(config, role, e);
    }
    HikariConfig pool = new HikariConfig();
    pool.setPoolName("ledger-" + role.sqlName());
    pool.setJdbcUrl(config.url());
    pool.setDataSourceProperties(login(config));
    pool.setMaximumPoolSize(config.poolSize());
    pool.setMinimumIdle(1);
    pool.setConnectionTimeout(config.connectTimeout().toMillis());
    pool.setInitializationFailTimeout(-1);
    pool.setConnectionInitSql(session);
    pool.setAutoCommit(true);
    pool.setMetricRegistry(registry);
    return new HikariDataSource(pool);
  }

  /**
   * Opens one connection as the configured user, without a role.
   *
   * @param settings further settings of the driver: name, value, name, value
   */
  public static Connection connect(LedgerConfig config, String... settings) throws SQLException {
    Properties properties = login(config);
    for (int i = 0; i < settings.length; i += 2) {
      properties.setProperty(settings[i], settings[i + 1]);
    }
    return DriverManager.getConnection(config.url(), properties);
  }

  private static Properties login(LedgerConfig config) {
    Properties properties = new Properties();
    properties.setProperty("user", config.user());
    properties.setProperty("password", config.password());
    properties.setProperty("ApplicationName", "escapement");
    // The driver then sends that name at the start, so that the reset of a session keeps it.
    properties.setProperty("assumeMinServerVersion", "15");
    properties.setProperty("connectTimeout", seconds(config.connectTimeout()));
    // The server ends a statement well before this, so no answer can come later.
    properties.setProperty("socketTimeout", seconds(config.statementTimeout().plusSeconds(15)));
    properties.setProperty("tcpKeepAlive", "true");
    return properties;
  }

  /** At least 1, because 0 means no limit to the driver. */
  public static String seconds(Duration duration) {
    return Long.toString(Math.max(1, duration.toSeconds()));
  }

  private static String sessionSettings(LedgerConfig config, Role role) {
    return """
        select set_config('role', '%1$s', false), set_config('lock_timeout', '%2$d', false),
          set_config('statement_timeout', '%3$d', false),
          set_config('idle_in_transaction_session_timeout', '%3$d', false),
          set_config('tcp_user_timeout', '%3$d', false),
          set_config('client_connection_check_interval', '1000', false)"""
        .formatted(
            role.sqlName(), config.lockTimeout().toMillis(), config.statementTimeout().toMillis());
  }

  /**
   * Explains why a connection failed.
   *
   * @param role the role that the connection was to take; null if none
   */
  public static LedgerUnavailableException unavailable(
      LedgerConfig config, @Nullable Role role, SQLException e) {
    String url = withoutParameters(config.url());
    String user = config.user();
    String roleName = role == null ? "" : " " + role.sqlName();
    String state = Objects.requireNonNullElse(e.getSQLState(), "");
    String line =
        switch (state) {
          case "28P01", "28000" ->
              "ledger.user, ledger.password: PostgreSQL at %s rejects the login '%s'; correct the user or the password"
                  .formatted(url, user);
          case "3D000" ->
              "ledger.url: the database of %s does not exist; create it (createdb) or correct the name"
                  .formatted(url);
          case "3F000", "42P01" ->
              "ledger.url: %s has no ledger; run 'escapement migrate' first".formatted(url);
          case "22023", "42704" ->
              "ledger.url: the server at %s does not have the role%s; run 'escapement migrate' first"
                  .formatted(url, roleName);
          case "42501" ->
              "ledger.user: '%s' lacks a permission (%s); grant it the role%s, or log in as the ledger's owner"
                  .formatted(user, firstLine(e), roleName);
          default ->
              state.startsWith("08")
                  ? "ledger.url: PostgreSQL does not answer at %s (%s); start it or correct the address"
                      .formatted(url, firstLine(e))
                  : "ledger.url: %s: %s".formatted(url, firstLine(e));
        };
    return new LedgerUnavailableException(line, e);
  }

  /** They may have a password. */
  static String withoutParameters(String url) {
    return url.replaceFirst("\\?.*", "");
  }

  private static String firstLine(SQLException e) {
    String message = String.valueOf(e.getMessage());
    return message.lines().findFirst().orElse("").strip();
  }
}
