package io.escapement.ledger.outbox;

import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.Connections;
import io.escapement.ledger.DatabaseAddress;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.LedgerUrl;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the primary among the servers of the ledger's address. The driver could do that, but would
 * choose again for each connection, and all connections of a relay must go to one server.
 *
 * <p>Begins with the last primary, so that a former one that is silent costs its timeout only once.
 * Thread-safe.
 */
public final class PrimaryFinder {

  /**
   * An open connection to the primary.
   *
   * @param config for further connections to this server
   */
  record Primary(DatabaseAddress address, LedgerConfig config, Connection connection) {}

  private static final Logger LOG = LoggerFactory.getLogger(PrimaryFinder.class);

  private final LedgerConfig config;
  private volatile int last;

  public PrimaryFinder(LedgerConfig config) {
    this.config = config;
  }

  /** Throws a {@link LedgerUnavailableException} that says what each server has answered. */
  Primary connect() {
    LedgerUrl url = LedgerUrl.of(config.url());
    List<String> servers = url.hosts();
    List<String> answers = new ArrayList<>();
    LedgerUnavailableException rejected = null;
    int first = last;
    for (int i = 0; i < servers.size(); i++) {
      int index = (first + i) % servers.size();
      LedgerConfig one = config.withUrl(url.only(servers.get(index)));
      DatabaseAddress server = DatabaseAddress.of(one);
      Connection connection = null;
      try {
        connection = open(one, config.connectTimeout());
        if (isWritable(connection)) {
          last = index;
          return new Primary(server, one, connection);
        }
        answers.add(server + " is a standby or read-only");
      } catch (SQLException e) {
        if (servers.size() == 1 || !ConnectionFailures.isOutage(e)) {
          rejected = ConnectionFailures.unavailable(one, null, e);
        }
        answers.add(server + " does not answer");
        LOG.debug("{} does not answer", server, e);
      }
      closeQuietly(connection);
    }
    throw rejected != null ? rejected : noPrimary(url.setting(), answers);
  }

  private static LedgerUnavailableException noPrimary(String setting, List<String> answers) {
    String found = String.join(", ", answers);
    if (answers.size() == 1) {
      return new LedgerUnavailableException(
          setting + ": PostgreSQL at " + found + "; name the primary, or list all servers");
    }
    // An outage: one of them may be promoted at any moment.
    return new LedgerUnavailableException(
        setting + ": PostgreSQL has no primary: " + found + "; start it, or promote a standby",
        new SQLTransientConnectionException(found));
  }

  private static boolean isWritable(Connection connection) throws SQLException {
    // Check without a query: a standby refuses all if the default isolation level is serializable.
    if ("on".equals(connection.unwrap(PGConnection.class).getParameterStatus("in_hot_standby"))) {
      return false;
    }
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("show transaction_read_only")) {
      return row.next() && row.getString(1).equals("off");
    }
  }

  static Connection open(LedgerConfig server, Duration answerLimit) throws SQLException {
    return Connections.connect(server, settings(server, Connections.seconds(answerLimit)));
  }

  /** The driver's settings for a connection of the relay. */
  static String[] settings(LedgerConfig server, String socketTimeout) {
    return new String[] {
      "socketTimeout",
      socketTimeout,
      "ApplicationName",
      "escapement relay",
      "loginTimeout",
      Connections.seconds(server.connectTimeout())
    };
  }

  static void closeQuietly(@Nullable Connection connection) {
    if (connection != null) {
      try {
        connection.close();
      } catch (SQLException e) {
        LOG.debug("a connection did not close cleanly", e);
      }
    }
  }
}
