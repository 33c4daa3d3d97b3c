package io.escapement.ledger.dispatch;

import io.escapement.ledger.Role;
import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ledger connection on which one thread runs handlers. It resets the session state that a
 * handler leaves, such as settings, temporary tables and advisory locks.
 *
 * <p>The reset commits with the handler's transaction. Advisory locks are released in a chained
 * transaction, because a pooler gives a session to its next client as soon as no transaction is
 * open. On a direct connection, the chained transaction becomes that of the next task, which saves
 * a round trip. Not thread-safe.
 */
public final class HandlerSession implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(HandlerSession.class);

  /**
   * PgBouncer sets these for each client with {@code set}, so {@code reset all} loses them. The
   * driver closes a connection whose date style or encoding changes.
   */
  private static final List<String> KEPT =
      List.of(
          "application_name",
          "client_encoding",
          "DateStyle",
          "standard_conforming_strings",
          "TimeZone");

  /**
   * Added to the statement timeout to give the network timeout. No answer can arrive after that.
   */
  private static final Duration NETWORK_MARGIN = Duration.ofSeconds(15);

  /**
   * The driver would send its own BEGIN separately. A process that froze after that would hold a
   * transaction without timeouts.
   */
  private static final String BEGIN = "begin isolation level read committed; ";

  /**
   * The longest chain of transactions. The connection then returns to its pool, which may replace
   * it.
   */
  private static final long CHAIN_NANOS = Duration.ofSeconds(1).toNanos();

  /** Closes cursors, because the commit would run the query of a cursor declared "with hold". */
  private static final String TAKE_OVER =
      "close all; set local role " + Role.DISPATCHER.sqlName() + "; ";

  private static final String RESET = "escapement.internal_reset_session(null)";
  private static final String RESET_POOLED =
      KEPT.stream()
          .map(name -> "['" + name + "', ?::text]")
          .collect(Collectors.joining(", ", "escapement.internal_reset_session(array[", "])"));

  /** A handler may rely on its locks until the commit. */
  private static final String UNLOCK = "pg_advisory_unlock_all()";

  private final Sql sql;
  private final String settings;
  private final BooleanSupplier more;
  private final String reset;
  private @Nullable Connection connection;
  private List<@Nullable String> kept = List.of();
  private long borrowedNanos;
  private long timeoutMillis;

  /** The start of an open transaction that no handler has used; null if there is none. */
  private @Nullable Instant chained;

  HandlerSession(Sql sql, String settings, BooleanSupplier more) {
    this.sql = sql;
    this.settings = settings;
    this.reset = sql.settings().pooled() ? RESET_POOLED : RESET;
    this.more = more;
  }

  /** Whether a transaction is open for the next task. Use it at once, or close this session. */
  public boolean isChained() {
    return chained != null;
  }

  /** Returns the transaction's {@code now()}, which is not before the task's claim. */
  Instant begin(long timeoutMillis, Instant claimedAt) throws SQLException {
    Instant began = chained;
    if (began != null && timeoutMillis == this.timeoutMillis && !began.isBefore(claimedAt)) {
      chained = null;
      return began;
    }
    close();
    Connection borrowed = sql.loginConnection();
    connection = borrowed;
    borrowedNanos = System.nanoTime();
    this.timeoutMillis = timeoutMillis;
    PGConnection driver = borrowed.unwrap(PGConnection.class);
    kept =
        !sql.settings().pooled()
            ? List.of()
            : KEPT.stream().<@Nullable String>map(driver::getParameterStatus).toList();
    borrowed.setNetworkTimeout(
        Runnable::run, (int) NETWORK_MARGIN.plusMillis(timeoutMillis).toMillis());
    began =
        Sql.list(borrowed, Instant.class, BEGIN + settings, Long.toString(timeoutMillis))
            .getFirst();
    borrowed.setAutoCommit(false);
    return began;
  }

  Connection connection() {
    return Objects.requireNonNull(connection);
  }

  /** Runs a last query as the dispatcher, and commits. */
  void commit(String query, List<@Nullable Object> arguments, boolean reusable)
      throws SQLException {
    String end =
        HandlerTransactions.CHECK + TAKE_OVER + query + ", " + reset + "; commit and chain; ";
    List<@Nullable Object> all = new ArrayList<>(arguments);
    all.addAll(kept);
    if (reusable
        && !sql.settings().pooled()
        && System.nanoTime() - borrowedNanos < CHAIN_NANOS
        && more.getAsBoolean()) {
      all.add(Long.toString(timeoutMillis));
      chained =
          Sql.list(connection(), Instant.class, end + settings + ", " + UNLOCK, all.toArray())
              .getFirst();
    } else {
      Sql.execute(connection(), end + "select " + UNLOCK + "; commit", all.toArray());
    }
  }

  /** Call it after a commit, once {@link TransactionWatch} no longer uses the connection. */
  void releaseUnlessChained() {
    if (!isChained()) {
      release();
    }
  }

  /** Rolls back what is open and returns the connection. The session can be used again. */
  @Override
  public void close() {
    if (connection != null) {
      sql.cleanUp(
          connection,
          "rollback and chain; " + TAKE_OVER + "select " + reset + ", " + UNLOCK + "; commit",
          kept.toArray());
      release();
    }
  }

  /** The pool restores autocommit and the network timeout. */
  private void release() {
    try {
      connection().close();
    } catch (SQLException e) {
      LOG.debug("a handler's connection is broken", e);
    } finally {
      connection = null;
      chained = null;
    }
  }
}
