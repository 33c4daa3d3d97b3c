package io.escapement.ledger;

import io.escapement.ledger.metrics.Meters;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGStatement;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs SQL. One call is one READ COMMITTED transaction with the pool's role and timeouts. It is
 * sent in one piece, with its commit, so a frozen process holds no locks. {@link SqlArguments}
 * binds the arguments, and {@link RowMapper} converts the rows.
 *
 * <p>A call that ended in a deadlock, a serialization failure or a duplicate key, because another
 * was faster, was rolled back as a whole. It is repeated up to {@value #MAX_CALLS} times in all.
 *
 * <p>Threads: any. Failure: {@link LedgerException}, which names the called function.
 */
public final class Sql {

  private static final Logger LOG = LoggerFactory.getLogger(Sql.class);

  private static final int MAX_CALLS = 5;
  private static final long MAX_RETRY_DELAY_NANOS = 20_000_000;

  /** 0A000: a migration has changed the result of a prepared statement, which is prepared anew. */
  private static final Set<String> RETRYABLE = Set.of("40001", "40P01", "23505", "0A000");

  /** Finds a function's name. A name after a quote is skipped, because it is a setting. */
  private static final Pattern FUNCTION = Pattern.compile("(?<!')escapement\\.(\\w+)");

  private static final ScopedValue<Consumer<String>> WAKE_UPS = ScopedValue.newInstance();

  /** The line break ends a comment in the call. */
  private static final String TAKE_WAKE_UPS = "\n; select escapement.internal_take_wake_ups()";

  /** How long calls take, by statement. Failures are counted under another label. */
  private final Map<String, Timer> timers = new ConcurrentHashMap<>();

  private final DataSource source;
  private final MeterRegistry registry;

  /** Null if the source is another one; then transactions get no role and no timeouts. */
  private final @Nullable LedgerPool pool;

  private final String settings;
  private final String commit;
  private final Reachability reachability;

  Sql(DataSource source, MeterRegistry registry) {
    this.source = source;
    this.registry = registry;
    this.pool = poolOf(source);
    this.reachability = new Reachability(pool);
    this.settings = pool == null ? "" : pool.transactions().of(pool.role());
    this.commit = settings().commit();
  }

  private static @Nullable LedgerPool poolOf(DataSource source) {
    try {
      return source.isWrapperFor(LedgerPool.class) ? source.unwrap(LedgerPool.class) : null;
    } catch (SQLException e) {
      throw new LedgerException("the DataSource can't be used", e);
    }
  }

  /** An array argument. */
  public record SqlArray(String type, @Nullable Collection<? extends @Nullable Object> values) {}

  /** The statements of a transaction. */
  @FunctionalInterface
  public interface Statements<T> {
    T run(Connection connection) throws SQLException;
  }

  /** An array of text, int4, int8, uuid or bytea; null stays null. */
  public static SqlArray array(
      String type, @Nullable Collection<? extends @Nullable Object> values) {
    return new SqlArray(type, values);
  }

  /**
   * Makes this thread's calls of {@code list} and {@code one} take the wake-ups of their
   * transactions, in the same round trip. The commits then send none.
   *
   * @param taken gets the lines of each call that has any
   */
  public static <T> T takingWakeUps(Consumer<String> taken, Supplier<T> calls) {
    return ScopedValue.where(WAKE_UPS, taken).call(calls::get);
  }

  public <T> List<T> list(Class<T> type, String sql, @Nullable Object... arguments) {
    return listAfter(null, type, sql, arguments);
  }

  /** Like {@code list}, and with a prelude in the same transaction. */
  public <T> List<T> listAfter(
      @Nullable Prelude first, Class<T> type, String sql, @Nullable Object... arguments) {
    for (int calls = 1; ; calls++) {
      long startNanos = System.nanoTime();
      try {
        List<T> rows = onConnection(connection -> call(connection, first, type, sql, arguments));
        timers
            .computeIfAbsent(sql, statement -> timer(statement, "ok"))
            .record(System.nanoTime() - startNanos, TimeUnit.NANOSECONDS);
        return rows;
      } catch (SQLException e) {
        timer(sql, "failed").record(System.nanoTime() - startNanos, TimeUnit.NANOSECONDS);
        if (!RETRYABLE.contains(String.valueOf(e.getSQLState())) || calls == MAX_CALLS) {
          throw new LedgerException(functionIn(sql), e);
        }
        // A random delay keeps the same calls from deadlocking again.
        LockSupport.parkNanos(
            ThreadLocalRandom.current().nextLong(MAX_RETRY_DELAY_NANOS * calls / MAX_CALLS));
      }
    }
  }

  private <T> List<T> call(
      Connection connection,
      @Nullable Prelude first,
      Class<T> type,
      String sql,
      @Nullable Object[] arguments)
      throws SQLException {
    boolean takes = WAKE_UPS.isBound();
    String call = takes ? sql + TAKE_WAKE_UPS : sql;
    try (PreparedStatement statement =
        connection.prepareStatement(
            TransactionSettings.READ_COMMITTED
                + (first == null ? "" : first.statements())
                + settings
                + call
                + commit)) {
      if (SqlArguments.hasUntyped(arguments)) {
        // For a server-side prepared statement with untyped arguments, the driver sends the
        // statement separately from those before it. That would be a second round trip.
        statement.unwrap(PGStatement.class).setPrepareThreshold(0);
      }
      return rows(statement, first, type, takes, arguments);
    }
  }

  /** The statement that sets this pool's role and timeouts, and then a select list. */
  public String settingsAnd(String more) {
    return pool == null ? "select " + more + "; " : pool.transactions().of(pool.role(), more);
  }

  /**
   * Runs statements in one READ COMMITTED transaction, without repetition. A process that freezes
   * meanwhile keeps its locks until the idle timeout.
   */
  public <T> T transaction(String name, Statements<T> statements) {
    return transaction(name, TransactionSettings.READ_COMMITTED, statements);
  }

  /** Runs queries that all see the same state of the database. */
  public <T> T snapshot(String name, Statements<T> queries) {
    return transaction(name, "begin isolation level repeatable read, read only; ", queries);
  }

  private <T> T transaction(String name, String begin, Statements<T> statements) {
    try {
      return onConnection(
          connection -> {
            execute(connection, begin + settings);
            T result = statements.run(connection);
            execute(connection, "commit");
            return result;
          });
    } catch (SQLException e) {
      throw new LedgerException(name, e);
    }
  }

  /** The transaction is begun in SQL, so the pool does not know that it must be rolled back. */
  private <T> T onConnection(Statements<T> transaction) throws SQLException {
    try (Connection connection = loginConnection()) {
      boolean ended = false;
      try {
        T result = transaction.run(connection);
        ended = true;
        reachability.answered();
        return result;
      } catch (RuntimeException e) {
        if (e.getCause() instanceof SQLException cause && ConnectionFailures.isOutage(cause)) {
          throw cause;
        }
        throw e;
      } finally {
        if (!ended) {
          cleanUp(connection, "rollback");
        }
      }
    } catch (SQLException e) {
      reachability.failed(e);
      throw pool == null ? e : ConnectionFailures.explainOutage(pool.config(), e);
    }
  }

  private Timer timer(String sql, String result) {
    return Meters.registered(
        registry,
        "ledger.call",
        "Calls of the ledger, with the wait for a connection",
        "call",
        functionIn(sql),
        "result",
        result);
  }

  Duration unreachableFor() {
    return reachability.unreachableFor();
  }

  /** Expects exactly one row. */
  public <T> T one(Class<T> type, String sql, @Nullable Object... arguments) {
    List<T> rows = list(type, sql, arguments);
    if (rows.size() != 1) {
      throw new LedgerException(functionIn(sql) + ": one row was expected, not " + rows.size());
    }
    return rows.get(0);
  }

  /**
   * Like the other {@code list}, but in the transaction of a connection and without repetition. Of
   * several statements, the last query gives the rows.
   */
  public static <T> List<T> list(
      Connection connection, Class<T> type, String sql, @Nullable Object... arguments)
      throws SQLException {
    boolean takes = WAKE_UPS.isBound();
    try (PreparedStatement statement =
        connection.prepareStatement(takes ? sql + TAKE_WAKE_UPS : sql)) {
      return rows(statement, null, type, takes, arguments);
    }
  }

  /** Like {@code list} on a connection, and logs the server's warnings. */
  public static <T> List<T> listAndWarn(
      Logger log, Connection connection, Class<T> type, String sql, @Nullable Object... arguments)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      List<T> rows = rows(statement, null, type, false, arguments);
      for (SQLWarning one = statement.getWarnings(); one != null; one = one.getNextWarning()) {
        log.warn("{}", one.getMessage());
      }
      return rows;
    }
  }

  private static <T> List<T> rows(
      PreparedStatement statement,
      @Nullable Prelude first,
      Class<T> type,
      boolean takesWakeUps,
      @Nullable Object[] arguments)
      throws SQLException {
    SqlArguments.bindAll(statement, first == null ? 0 : first.bind(statement), arguments);
    // They are closed with the statement.
    List<ResultSet> results = new ArrayList<>();
    for (boolean query = statement.execute();
        query || statement.getUpdateCount() >= 0;
        query = statement.getMoreResults(Statement.KEEP_CURRENT_RESULT)) {
      if (query) {
        results.add(statement.getResultSet());
      }
    }
    if (takesWakeUps) {
      ResultSet taken = results.removeLast();
      String lines = taken.next() ? taken.getString(1) : "";
      if (!lines.isEmpty()) {
        WAKE_UPS.get().accept(lines);
      }
    }
    if (first != null) {
      first.committed(results);
    }
    return read(type, results.isEmpty() ? null : results.getLast());
  }

  /** Converts the rows of a result. */
  public static <T> List<T> read(Class<T> type, @Nullable ResultSet rows) throws SQLException {
    RowMapper<T> mapper = RowMapper.of(type);
    List<T> values = new ArrayList<>();
    while (rows != null && rows.next()) {
      values.add(mapper.read(rows));
    }
    return values;
  }

  /** Runs statements whose results nobody needs, in one call to the server. */
  public static void execute(
      Connection connection, String statements, @Nullable Object... arguments) throws SQLException {
    try (PreparedStatement prepared = connection.prepareStatement(statements)) {
      SqlArguments.bindAll(prepared, 0, arguments);
      prepared.execute();
    }
  }

  /** Ends a failed transaction. If that fails too, the connection is not used again. */
  public void cleanUp(Connection connection, String statements, @Nullable Object... arguments) {
    try {
      execute(connection, statements, arguments);
    } catch (SQLException e) {
      LOG.debug("a transaction could not be rolled back", e);
      if (pool != null) {
        pool.evictConnection(connection);
      }
    }
  }

  public TransactionSettings settings() {
    return pool == null ? TransactionSettings.NONE : pool.transactions();
  }

  /** A connection with the rights of the login, and without timeouts. The caller closes it. */
  public Connection loginConnection() throws SQLException {
    try {
      return source.getConnection();
    } catch (SQLTransientConnectionException e) {
      if (pool != null && e.getCause() instanceof SQLException cause) {
        // The pool's own message does not name the server.
        throw new SQLTransientConnectionException(
            ConnectionFailures.describe(pool.config().url(), cause), cause.getSQLState(), e);
      } else if (pool != null && pool.getHikariPoolMXBean().getActiveConnections() == 0) {
        // The pool is not exhausted: it is still trying to connect.
        throw new SQLTransientConnectionException(
            ConnectionFailures.describe(pool.config().url(), e), e);
      }
      throw e;
    }
  }

  /** The function or view of the ledger that a statement uses; it identifies the call in logs. */
  public static String functionIn(String sql) {
    Matcher called = FUNCTION.matcher(sql);
    return called.find() ? called.group(1) : sql;
  }
}
