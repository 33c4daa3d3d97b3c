package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.ThreadLocalRandom;

/** Checks the connections of the relay and of migrations, which need a session of their own. */
public final class DirectConnection {

  private static final String APPLICATION = "escapement check";
  private static final int ROUNDS = 10;

  private DirectConnection() {}

  /**
   * Refuses a pooler in transaction mode.
   *
   * @param who needs the session, for the message
   * @throws LedgerUnavailableException also if there is no connection
   */
  public static void require(LedgerConfig config, String who) {
    if (sharesSessions(config)) {
      LedgerUrl url = LedgerUrl.of(config.url());
      throw new LedgerUnavailableException(
          "%s: %s is a pooler in transaction mode, but %s needs a session of its own; set ledger.direct-url to the address of PostgreSQL itself"
              .formatted(url.setting(), url, who));
    }
  }

  /**
   * Whether a pooler shares a server process between clients. If the pooler reuses the latest
   * process, a second client gets the process of the first. If it rotates them, the first client's
   * process changes.
   */
  public static boolean sharesSessions(LedgerConfig config) {
    try (Connection first = connect(config)) {
      if (!Connections.isPooled(first)) {
        return false;
      }
      int own = Connections.backendPid(first);
      try (Connection second = connect(config)) {
        for (int round = 0; round < ROUNDS; round++) {
          if (Connections.backendPid(first) != own || Connections.backendPid(second) == own) {
            return true;
          }
        }
      } catch (SQLException e) {
        if (!ConnectionFailures.isOutage(e)) {
          throw e;
        }
        // In session mode, the first client may hold the pool's last process.
      }
      return Connections.backendPid(first) != own;
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(config, null, e);
    }
  }

  /**
   * Refuses two URLs that lead to different databases. A copy has the same ledger id, so this tests
   * whether one connection sees the other's lock.
   */
  public static void requireSameDatabase(LedgerConfig usual, LedgerConfig direct) {
    String lock =
        "select pg_try_advisory_xact_lock(" + ThreadLocalRandom.current().nextLong() + ")";
    try (Connection holder = connect(usual)) {
      holder.setAutoCommit(false);
      Sql.execute(holder, lock);
      boolean free;
      try (Connection other = connect(direct)) {
        free = Sql.list(other, Boolean.class, lock).getFirst();
      } catch (SQLException e) {
        throw ConnectionFailures.unavailable(direct, null, e);
      }
      holder.rollback();
      if (free) {
        throw new LedgerUnavailableException(
            "ledger.direct-url: %s is another database than ledger.url (%s); let both lead to the same database on the primary"
                .formatted(LedgerUrl.of(direct.url()), LedgerUrl.of(usual.url())));
      }
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(usual, null, e);
    }
  }

  /**
   * Opens a connection that speaks the replication protocol.
   *
   * @param settings see {@link Connections#connect}
   * @throws LedgerUnavailableException with the cause and the fix
   */
  public static Connection forReplication(LedgerConfig config, String... settings) {
    // In the URL, because its last parameter of a name takes precedence over all other settings.
    String required = "replication=database&preferQueryMode=simple&assumeMinServerVersion=15";
    String address = config.url() + (config.url().contains("?") ? "&" : "?") + required;
    try {
      return Connections.connect(config.withUrl(address), settings);
    } catch (SQLException e) {
      LedgerUrl url = LedgerUrl.of(config.url());
      String text = ConnectionFailures.text(e);
      if (ConnectionFailures.state(e).equals("42501")
          && !ConnectionFailures.routine(e).equals("CheckMyDatabase")) {
        throw new LedgerUnavailableException(
            "ledger.user: '%s' may not replicate; as an administrator, run: alter role %s replication"
                .formatted(config.login(), ConnectionFailures.quoted(config.login())),
            e);
      } else if (text.contains("max_wal_senders")) {
        throw new LedgerUnavailableException(
            "%s: %s has no free WAL sender; raise max_wal_senders and restart PostgreSQL"
                .formatted(url.setting(), url),
            e);
      } else if (text.startsWith("unsupported startup parameter")) {
        throw new LedgerUnavailableException(
            "%s: %s is a pooler that refuses replication connections (%s); set ledger.direct-url to the address of PostgreSQL itself"
                .formatted(url.setting(), url, text),
            e);
      }
      throw ConnectionFailures.unavailable(config, null, e);
    }
  }

  private static Connection connect(LedgerConfig config) throws SQLException {
    String limit = Connections.seconds(config.connectTimeout());
    // Otherwise the driver would prepare its ROLLBACK, and leave it in the pooler's session.
    return Connections.connect(
        config, "ApplicationName", APPLICATION, "socketTimeout", limit, "prepareThreshold", "0");
  }
}
