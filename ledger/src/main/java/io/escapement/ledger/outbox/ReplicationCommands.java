package io.escapement.ledger.outbox;

import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.DirectConnection;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.jdbc.AutoSave;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The relay's commands in PostgreSQL's replication protocol, each on a connection of its own.
 *
 * <p>They have no time limit, because some wait for other sessions. Threads: one; any may call
 * {@link #abort}.
 */
final class ReplicationCommands {

  private interface Command<T> {
    T run(Statement statement) throws SQLException;
  }

  static final String PLUGIN = "pgoutput";

  private static final Logger LOG = LoggerFactory.getLogger(ReplicationCommands.class);
  private static final int FIRST_VERSION_WITH_FAILOVER = 17;
  private static final String NO_FREE_SLOT = "53400";

  private final LedgerConfig server;
  private final String slot;
  private volatile @Nullable Connection running;
  private volatile boolean aborted;

  ReplicationCommands(LedgerConfig server, String slot) {
    this.server = server;
    this.slot = slot;
  }

  ServerIdentity identity() {
    return run(
        "could not identify the server",
        statement -> {
          try (ResultSet row = statement.executeQuery("IDENTIFY_SYSTEM")) {
            row.next();
            return new ServerIdentity(row.getString("systemid"), row.getInt("timeline"));
          }
        });
  }

  Optional<Lsn> endOfTimeline(int earlier, int current) {
    try {
      return run(
          "could not read the history of timeline " + current,
          statement -> {
            try (ResultSet row = statement.executeQuery("TIMELINE_HISTORY " + current)) {
              row.next();
              // A line for each ancestor: its number, the position where it was left, a reason.
              return row.getString("content")
                  .lines()
                  .map(line -> line.strip().split("\\s+", 3))
                  .filter(line -> line.length > 1 && line[0].equals(Integer.toString(earlier)))
                  .map(line -> Lsn.parse(line[1]))
                  .findFirst();
            }
          });
    } catch (LedgerException e) {
      if (aborted || ConnectionFailures.isOutage(e)) {
        throw e;
      }
      // A server that was restored from a backup may lack the file.
      LOG.warn("{}", e.getMessage());
      return Optional.empty();
    }
  }

  /** Waits until nobody streams from the slot. */
  void enableFailover() {
    run(
        "could not make '" + slot + "' a failover slot",
        statement -> statement.execute("ALTER_REPLICATION_SLOT \"" + slot + "\" (FAILOVER true)"));
  }

  OutboxSnapshot createSlot(boolean replace) {
    return run(
        "could not create the replication slot '" + slot + "'",
        statement -> {
          if (replace) {
            statement.execute("DROP_REPLICATION_SLOT \"" + slot + "\" WAIT");
          }
          int version = statement.getConnection().getMetaData().getDatabaseMajorVersion();
          String failover = version >= FIRST_VERSION_WITH_FAILOVER ? ", FAILOVER true" : "";
          try (ResultSet made =
              statement.executeQuery(
                  "CREATE_REPLICATION_SLOT \"%s\" LOGICAL %s (SNAPSHOT 'export'%s)"
                      .formatted(slot, PLUGIN, failover))) {
            made.next();
            Lsn consistentPoint = Lsn.parse(made.getString("consistent_point"));
            return new OutboxSnapshot(
                importSnapshot(made.getString("snapshot_name")), consistentPoint);
          }
        });
  }

  private Connection importSnapshot(String snapshot) throws SQLException {
    Connection reading = PrimaryFinder.open(server, server.statementTimeout());
    try (Statement statement = reading.createStatement()) {
      statement.execute("set role escapement_relay");
      statement.execute("set idle_in_transaction_session_timeout = 0");
      // A snapshot can't be imported after a savepoint.
      reading.unwrap(PGConnection.class).setAutosave(AutoSave.NEVER);
      reading.setAutoCommit(false);
      statement.execute("set transaction isolation level repeatable read, read only");
      // The name comes from the server and is hexadecimal digits and dashes.
      statement.execute("set transaction snapshot '" + snapshot + "'");
      return reading;
    } catch (SQLException e) {
      PrimaryFinder.closeQuietly(reading);
      throw e;
    }
  }

  /** Makes the running command and all later ones fail. */
  void abort() {
    aborted = true;
    Connection connection = running;
    if (connection != null) {
      try {
        connection.abort(Runnable::run);
      } catch (SQLException e) {
        LOG.debug("a connection did not close cleanly", e);
      }
    }
  }

  private <T> T run(String failure, Command<T> command) {
    try (Connection connection =
            DirectConnection.forReplication(server, PrimaryFinder.settings(server, "0"));
        Statement statement = connection.createStatement()) {
      running = connection;
      if (aborted) {
        throw new LedgerException(failure + ": the relay's session has ended");
      }
      return command.run(statement);
    } catch (SQLException e) {
      if (NO_FREE_SLOT.equals(e.getSQLState())) {
        throw new LedgerUnavailableException(
            "PostgreSQL has no free replication slot; raise max_replication_slots or drop an unused slot",
            e);
      }
      throw new LedgerException(failure, ConnectionFailures.explainOutage(server, e));
    } finally {
      running = null;
    }
  }
}
