package io.escapement.ledger.dispatch;

import io.escapement.ledger.Role;
import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The transactions in which handlers write and their tasks are marked. They are READ COMMITTED,
 * because renewals change the tasks' rows meanwhile, and may last as long as the kind's timeout.
 *
 * <p>Cost: two round trips besides the work's own, or one in a {@link HandlerSession}'s chain. The
 * commit of an application's transaction is a third. Thread-safe.
 */
public final class HandlerTransactions {

  /** The limit for a statement if the kind's timeout is shorter. */
  private static final Duration LEAST_TIMEOUT = Duration.ofSeconds(30);

  private static final int MAX_CAUSES = 20;

  private static final String SETTINGS =
      "select transaction_timestamp(), %s, set_config('statement_timeout', ?, true)";

  /** As on the ledger's own connections: a frozen or killed process must not keep its locks. */
  private static final String BEGIN_MANAGED =
      "set transaction isolation level read committed; "
          + SETTINGS.formatted(
              "set_config('idle_in_transaction_session_timeout', '30s', true), %s");

  /**
   * Runs deferred constraints and triggers now: they need the application's rights, and may wait
   * for locks.
   */
  static final String CHECK = "set constraints all immediate; ";

  /** The last argument follows: the ledger's id, if the connection is the application's. */
  private static final String MARK =
      "select escapement.internal_mark(?, ?, ?::timestamptz[], ?, to_timestamp(?), ";

  private static final String MARK_ONE =
      "select escapement.internal_mark_one(?, ?, to_timestamp(?), ?, to_timestamp(?), ";

  private static final String TAKE_ROLE =
      "select set_config('escapement.role', current_setting('role'), true),"
          + " set_config('role', '%s', true); ".formatted(Role.DISPATCHER.sqlName());
  private static final String RESTORE_ROLE =
      ", set_config('role', current_setting('escapement.role'), true)";

  private final Sql sql;
  private final String ownSettings;
  private final String beginManaged;
  private final TransactionWatch watch = new TransactionWatch();
  private volatile @Nullable UUID ledgerId;

  HandlerTransactions(Sql sql) {
    this.sql = sql;
    // The work has the rights of the login.
    this.ownSettings =
        SETTINGS.formatted("set_config('role', 'none', true), " + sql.settings().otherTimeouts());
    this.beginManaged = BEGIN_MANAGED.formatted(sql.settings().clientCheck());
  }

  /** {@code more} says whether a further task waits for this session. */
  public HandlerSession session(BooleanSupplier more) {
    return new HandlerSession(sql, ownSettings, more);
  }

  /**
   * Runs work in the transaction that marks its tasks. Its writes are committed only if no lease
   * has expired and nobody has requested a cancellation. The caller renews the leases while the
   * work runs, and then finalizes the marks, or ends the attempts if they were not committed.
   *
   * @param timeout that of the tasks' kind
   * @param claimedAt the transaction does not begin earlier
   * @param runner null for the session's connection, with the rights of the ledger's login
   * @param abandoned whether the work was told to stop; asked by another thread
   */
  public CompletionAnswer complete(
      Duration timeout,
      Instant claimedAt,
      HandlerSession session,
      @Nullable TransactionRunner runner,
      BooleanSupplier abandoned,
      TransactionalWork work) {
    long timeoutMillis = Math.max(timeout.toMillis(), LEAST_TIMEOUT.toMillis());
    try (Transaction transaction = new Transaction(timeoutMillis, abandoned, work)) {
      if (runner == null) {
        runOwn(session, claimedAt, transaction);
      } else {
        runManaged(runner, transaction);
      }
      return new CompletionAnswer.Committed();
    } catch (Throwable e) {
      session.close();
      // Errors too: a handler's stack overflow must fail only its own task.
      if (hasState(e, "ES003")) {
        return new CompletionAnswer.Refused();
      }
      return hasState(e, "ES004")
          ? new CompletionAnswer.GaveWay()
          : new CompletionAnswer.Aborted(e, hasState(e, "40P01"));
    }
  }

  /**
   * Keeps the transactions of {@link #complete} alive, and ends abandoned ones. Returns how long to
   * wait before the next call.
   */
  public Duration watch() {
    return watch.runOnce();
  }

  /** When each open transaction began by the ledger's clock, by the thread that works in it. */
  public Map<Thread, Instant> beginnings() {
    return watch.beginnings();
  }

  private void runOwn(HandlerSession session, Instant claimedAt, Transaction transaction)
      throws Exception {
    Instant began = session.begin(transaction.timeoutMillis, claimedAt);
    boolean reusable = transaction.work(session.connection(), began).end();
    session.commit(
        transaction.mark() + "null)",
        transaction.arguments(),
        reusable && !transaction.abandoned.getAsBoolean());
    transaction.close();
    session.releaseUnlessChained();
  }

  private void runManaged(TransactionRunner runner, Transaction transaction) throws Exception {
    UUID ledger = ledgerId();
    String timeout = Long.toString(transaction.timeoutMillis);
    runner.run(
        connection ->
            transaction.work(
                connection, Sql.list(connection, Instant.class, beginManaged, timeout).getFirst()),
        connection -> {
          try (transaction) {
            List<@Nullable Object> arguments = transaction.arguments();
            arguments.add(ledger);
            Sql.execute(
                connection,
                CHECK + TAKE_ROLE + transaction.mark() + "?)" + RESTORE_ROLE,
                arguments.toArray());
          }
          transaction.fenced = true;
        });
    if (!transaction.fenced) {
      throw new IllegalStateException("the transaction has ended without completing its tasks");
    }
  }

  private UUID ledgerId() {
    UUID id = ledgerId;
    if (id == null) {
      id = sql.one(UUID.class, "select ledger_id from escapement.settings");
      ledgerId = id;
    }
    return id;
  }

  /**
   * Seconds since 1970, which cost less to send than text. PostgreSQL rounds them to the right
   * microsecond until the year 2106.
   */
  static @Nullable Double seconds(@Nullable Instant time) {
    return time == null ? null : time.getEpochSecond() + time.getNano() / 1e9;
  }

  private static boolean hasState(Throwable failure, String state) {
    Throwable cause = failure;
    for (int i = 0; i < MAX_CAUSES && cause != null; i++) {
      if (cause instanceof SQLException e && state.equals(e.getSQLState())) {
        return true;
      }
      cause = cause.getCause();
    }
    return false;
  }

  /** The steps of one transaction. */
  private final class Transaction implements AutoCloseable {
    private final long timeoutMillis;
    private final BooleanSupplier abandoned;
    private final TransactionalWork work;
    private TransactionWatch.@Nullable Watched watched;
    private @Nullable Instant began;
    private List<Observation> done = List.of();
    private boolean fenced;

    Transaction(long timeoutMillis, BooleanSupplier abandoned, TransactionalWork work) {
      this.timeoutMillis = timeoutMillis;
      this.abandoned = abandoned;
      this.work = work;
    }

    GuardedConnection work(Connection connection, Instant began) throws Exception {
      this.began = began;
      GuardedConnection guarded = new GuardedConnection(connection);
      watched = watch.watch(connection, began, abandoned);
      try {
        done = work.run(guarded.proxy());
      } catch (Throwable e) {
        // Before the connection goes back to its pool.
        close();
        throw e;
      }
      if (done.isEmpty() || done.stream().anyMatch(o -> o.seen() != Observation.Seen.COMPLETED)) {
        throw new IllegalArgumentException("work must complete its tasks, or throw");
      }
      return guarded;
    }

    String mark() {
      return done.size() == 1 ? MARK_ONE : MARK;
    }

    /**
     * The arguments of {@link #mark}. A null time, which no dispatcher passes, costs round trips.
     */
    List<@Nullable Object> arguments() {
      List<@Nullable Object> all = new ArrayList<>();
      if (done.size() == 1) {
        Observation one = done.getFirst();
        all.add(one.task());
        all.add(one.attempt());
        all.add(seconds(one.claimedAt()));
        all.add(Objects.requireNonNullElse(one.effect(), new byte[0]));
      } else {
        all.addAll(
            LeaseKey.arguments(done.stream().map(Observation::lease).toList()).subList(0, 3));
        all.add(Sql.array("bytea", done.stream().map(Observation::effect).toList()));
      }
      all.add(seconds(began));
      return all;
    }

    @Override
    public void close() {
      if (watched != null) {
        watched.close();
      }
    }
  }
}
