package io.escapement.ledger.wake;

import io.escapement.ledger.Connections;
import io.escapement.ledger.DirectConnection;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.Sql;
import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens for notifications on a connection of its own, and replaces that after any failure. A
 * failure only costs time, so it is no trouble of a part.
 */
final class Listener implements Loop.Body {
  private static final Logger LOG = LoggerFactory.getLogger(Listener.class);

  private static final String PREFIX = "escapement_";
  private static final Duration FIRST_RETRY = Duration.ofMillis(100);
  private static final Duration LONGEST_RETRY = Duration.ofSeconds(10);
  private static final Duration POOLER_RETRY = Duration.ofMinutes(5);

  /**
   * The server ends the session of a frozen process, which would otherwise keep it from emptying
   * its queue of notifications.
   */
  private static final String LISTEN =
      """
      set idle_session_timeout = '60s';
      select set_config('tcp_user_timeout', '60s', false) where version() like '%-linux%';
      listen escapement_requests; listen escapement_tasks; listen escapement_ends""";

  private final LedgerConfig config;
  private final Duration heartbeat;
  private final Consumer<String> heard;
  private volatile @Nullable Connection connection;
  private volatile boolean listening;
  private volatile boolean stopping;
  private String reported = "";
  private Duration retry = FIRST_RETRY;

  /** A connection is checked after each {@code heartbeat}, and must answer within as long. */
  Listener(LedgerConfig config, Duration heartbeat, Consumer<String> heard) {
    this.config = config;
    this.heartbeat = heartbeat;
    this.heard = heard;
  }

  boolean isListening() {
    return listening;
  }

  @Override
  public Duration runOnce() {
    try (Connection opened =
        Connections.connect(
            config, "ApplicationName", "escapement-listener", "prepareThreshold", "0")) {
      connection = opened;
      opened.setNetworkTimeout(Runnable::run, (int) heartbeat.toMillis());
      if (Connections.isPooled(opened) && DirectConnection.sharesSessions(config)) {
        report(
            LedgerUrl.shown(config.url())
                + " is a pooler in transaction mode; set ledger.direct-url (in Spring, escapement.ledger.direct-url) to the address of PostgreSQL itself");
        return POOLER_RETRY;
      }
      requirePrimary(opened);
      Sql.execute(opened, LISTEN);
      listening = true;
      heard.accept(WakeUp.Listening.LINE);
      while (!stopping) {
        receive(opened.unwrap(PGConnection.class));
        requirePrimary(opened);
        // Only now, so that a server that ends each new session is not asked again and again.
        retry = FIRST_RETRY;
        if (!reported.isEmpty()) {
          LOG.info("notifications are received again");
          reported = "";
        }
      }
    } catch (SQLException | RuntimeException e) {
      report(Texts.oneLine(e));
    } finally {
      listening = false;
      connection = null;
    }
    Duration pause = retry;
    retry =
        pause.multipliedBy(2).compareTo(LONGEST_RETRY) < 0 ? pause.multipliedBy(2) : LONGEST_RETRY;
    return pause;
  }

  /** Returns when the next heartbeat is due. */
  private void receive(PGConnection from) throws SQLException {
    long endNanos = System.nanoTime() + heartbeat.toNanos();
    for (long left = heartbeat.toMillis();
        left > 0;
        left = Duration.ofNanos(endNanos - System.nanoTime()).toMillis()) {
      for (PGNotification one : from.getNotifications((int) left)) {
        heard.accept(one.getName().substring(PREFIX.length()) + " " + one.getParameter());
      }
    }
  }

  private static void requirePrimary(Connection connection) throws SQLException {
    if (Sql.list(connection, String.class, "show transaction_read_only").contains("on")) {
      throw new SQLException("the database is read-only");
    }
  }

  private void report(String cause) {
    if (!cause.equals(reported) && !stopping) {
      LOG.info("new tasks are found by polls, because notifications can't be received: {}", cause);
    }
    reported = cause;
  }

  @Override
  public void wakeUp() {
    stopping = true;
    Connection open = connection;
    try {
      if (open != null) {
        open.abort(Runnable::run);
      }
    } catch (SQLException e) {
      LOG.debug("it ends with its next heartbeat", e);
    }
  }
}
