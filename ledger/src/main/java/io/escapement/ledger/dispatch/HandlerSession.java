package io.escapement.ledger.dispatch;

import io.escapement.ledger.Role;
import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ledger's connection on which one thread runs handlers. It undoes what each leaves in the
 * session, like settings, temporary tables and advisory locks.
 *
 * <p>A pooler lends a session to its next client as soon as no transaction is open. So the reset
 * runs in a transaction that is chained to the handler's. On a direct connection, that transaction
 * becomes the next task's, which saves its begin and a round trip. Not thread-safe.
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

  /** The server ends a statement this much earlier, so no answer can come later. */
  private static final Duration NETWORK_MARGIN = Duration.ofSeconds(15);

  /** Then the connection returns to its pool, which may want to replace it. */
  private static final long CHAIN_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * The commit would run the query of a cursor that is declared "with hold", and "unlisten" takes
   * effect only at a commit. The role lasts until the reset.
   */
  private static final String TAKE_OVER =
      "close all; unlisten *; set role " + Role.DISPATCHER.sqlName() + "; ";

  private static final String RESET =
      "select escapement.internal_reset_session(array[%s], null); commit"
          .formatted(
              KEPT.stream()
                  .map(name -> "['" + name + "', ?::text]")
                  .collect(Collectors.joining(", ")));

  private final Sql sql;
  private final String begin;
  private final BooleanSupplier more;
  private final Map<String, String> chainedEnds = new HashMap<>();
  private @Nullable Connection connection;
  private List<@Nullable String> kept = List.of();
  private long borrowedNanos;
  private long timeoutMillis;

  /** The start of an open transaction that no handler has used; null if there is none. */
  private @Nullable Instant chained;

  HandlerSession(Sql sql, String begin, BooleanSupplier more) {
    this.sql = sql;
    this.begin = begin;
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
    kept = KEPT.stream().<@Nullable String>map(driver::getParameterStatus).toList();
    borrowed.setNetworkTimeout(
        Runnable::run, (int) NETWORK_MARGIN.plusMillis(timeoutMillis).toMillis());
    began = Sql.list(borrowed, Instant.class, begin, Long.toString(timeoutMillis)).getFirst();
    borrowed.setAutoCommit(false);
    return began;
  }

  Connection connection() {
    return Objects.requireNonNull(connection);
  }

  /** Runs a last query as the dispatcher, and commits. */
  void commit(String query, List<Object> arguments, boolean reusable) throws SQLException {
    if (reusable
        && !sql.settings().pooled()
        && System.nanoTime() - borrowedNanos < CHAIN_NANOS
        && more.getAsBoolean()) {
      String end = chainedEnds.computeIfAbsent(query, last -> ending(last) + resetAndBegin());
      chained = Sql.list(connection(), Instant.class, end, arguments.toArray()).getFirst();
    } else {
      List<@Nullable Object> all = new ArrayList<>(arguments);
      all.addAll(kept);
      Sql.execute(connection(), ending(query) + RESET, all.toArray());
    }
  }

  /** Follows a commit, once nobody watches the connection. */
  void releaseUnlessChained() {
    if (!isChained()) {
      release();
    }
  }

  private static String ending(String query) {
    return HandlerTransactions.CHECK + TAKE_OVER + query + "; commit and chain; ";
  }

  private String resetAndBegin() {
    Map<String, Long> limits = new HashMap<>(sql.settings().limits());
    limits.put("statement_timeout", timeoutMillis);
    return limits.entrySet().stream()
        .map(limit -> "{" + limit.getKey() + "," + limit.getValue() + "}")
        .collect(
            Collectors.joining(
                ",", "select escapement.internal_reset_session(null, '{{role,none},", "}')"));
  }

  /** Rolls back what is open and returns the connection. The session can be used again. */
  @Override
  public void close() {
    if (connection != null) {
      sql.cleanUp(connection, "rollback and chain; " + TAKE_OVER + RESET, kept.toArray());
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
      chainedEnds.clear();
    }
  }
}
