package io.escapement.ledger;

import com.zaxxer.hikari.pool.HikariPool.PoolInitializationException;
import io.micrometer.core.instrument.MeterRegistry;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Properties;
import org.postgresql.PGConnection;

/** Opens connections to PostgreSQL. Its errors name the setting and the fix in one line. */
public final class Connections {

  /** The SQLSTATE of a write to a standby, or to a database that was made read-only. */
  static final String READ_ONLY = "25006";

  private Connections() {}

  /**
   * Opens a pool of connections for a role, after checking that the login may take it.
   *
   * @throws LedgerUnavailableException with one line that names the setting and the fix
   */
  static LedgerPool open(LedgerConfig config, Role role, MeterRegistry registry) {
    TransactionSettings settings;
    try (Connection probe = connectFor(config, role)) {
      settings = TransactionSettings.probe(probe, config);
      Sql.execute(
          probe,
          TransactionSettings.READ_COMMITTED
              + settings.of(role)
              + "select from escapement.settings; commit");
      if (Format1Conversion.isNeeded(probe)) {
        throw new LedgerUnavailableException(
            "ledger.url: the ledger at %s has format 1, of an earlier version; stop all parts, then run 'escapement migrate' to convert it"
                .formatted(LedgerUrl.shown(config.url())));
      }
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(config, role, e);
    }
    try {
      return new LedgerPool(config, role, settings, registry);
    } catch (PoolInitializationException e) {
      // The probe has just succeeded with the same settings, so this is an outage.
      SQLException outage = new SQLTransientConnectionException(e.getCause());
      SQLException named = e.getCause() instanceof SQLException cause ? cause : outage;
      throw new LedgerUnavailableException(
          ConnectionFailures.describe(config.url(), named), outage);
    }
  }

  /** Opens a connection for the pool of a role. Only readers get one to a read-only database. */
  static Connection connectFor(LedgerConfig config, Role role) throws SQLException {
    // A host that accepts connections but does not answer must not delay the next host for long.
    Connection connection = connect(config, "socketTimeout", seconds(config.connectTimeout()));
    try {
      if (!isInUrl(config, "socketTimeout")) {
        connection.setNetworkTimeout(Runnable::run, (int) answerTimeout(config).toMillis());
      }
      if (!isInUrl(config, "prepareThreshold") && isPooled(connection)) {
        // A prepared statement would exist in only one of the pooler's server sessions.
        connection.unwrap(PGConnection.class).setPrepareThreshold(0);
      }
      if (role != Role.READER && isReadOnly(connection)) {
        throw new SQLException(
            "the database is read-only; connect to the primary, or turn default_transaction_read_only off",
            READ_ONLY);
      }
      return connection;
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  private static boolean isInUrl(LedgerConfig config, String parameter) {
    return LedgerUrl.of(config.url()).parameter(parameter).isPresent();
  }

  private static boolean isReadOnly(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("show transaction_read_only")) {
      return row.next() && row.getBoolean(1);
    }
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
    // The driver logs and quotes its URL.
    LedgerUrl url = LedgerUrl.of(config.url());
    properties.putAll(url.secrets());
    return DriverManager.getConnection(url.withoutSecrets(), properties);
  }

  private static Properties login(LedgerConfig config) {
    Properties properties = new Properties();
    properties.setProperty("user", config.user());
    properties.setProperty("password", config.password());
    properties.setProperty("ApplicationName", "escapement");
    // The driver then sends the application name at startup, so that a session reset keeps it.
    properties.setProperty("assumeMinServerVersion", "15");
    properties.setProperty("connectTimeout", seconds(config.connectTimeout()));
    properties.setProperty("socketTimeout", seconds(answerTimeout(config)));
    properties.setProperty("tcpKeepAlive", "true");
    if (LedgerUrl.of(config.url()).hosts().size() > 1) {
      // By default, the driver takes the first of several hosts that answers.
      properties.setProperty("targetServerType", "primary");
      // Otherwise new connections wait for a silent former primary again after 10 seconds. If no
      // host seems to fit, the driver tries them all.
      properties.setProperty("hostRecheckSeconds", "3600");
    }
    return properties;
  }

  /** At least 1, because 0 means no limit to the driver. */
  public static String seconds(Duration duration) {
    return Long.toString(Math.max(1, duration.toSeconds()));
  }

  /** The server ends a statement well before this, so no answer can come later. */
  private static Duration answerTimeout(LedgerConfig config) {
    return config.statementTimeout().plusSeconds(15);
  }

  /**
   * Whether a pooler such as PgBouncer is between this connection and PostgreSQL. A pooler makes up
   * the process id that a client is told at the start.
   */
  public static boolean isPooled(Connection connection) throws SQLException {
    return backendPid(connection) != connection.unwrap(PGConnection.class).getBackendPID();
  }

  static int backendPid(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("select pg_backend_pid()")) {
      row.next();
      return row.getInt(1);
    }
  }
}
