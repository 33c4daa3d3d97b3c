package io.escapement.ledger.dispatch;

import io.escapement.ledger.Role;
import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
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

  /** The kind's timeout comes last, because it replaces that of the pool. */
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

  private static final String MARK =
      "select escapement.internal_mark(?, ?, ?::timestamptz[], ?, ?::timestamptz, nullif(?, '')::uuid)";
  private static final String MARK_ONE =
      "select escapement.internal_mark_one(?, ?, nullif(?, '')::timestamptz, ?, ?::timestamptz, nullif(?, '')::uuid)";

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
        SETTINGS.formatted("set_config('role', 'none', true), " + sql.settings().timeouts());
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
        transaction.mark(),
        transaction.arguments(""),
        reusable && !transaction.abandoned.getAsBoolean());
    transaction.close();
    session.releaseUnlessChained();
  }

  private void runManaged(TransactionRunner runner, Transaction transaction) throws Exception {
    String ledger = ledgerId().toString();
    String timeout = Long.toString(transaction.timeoutMillis);
    runner.run(
        connection ->
            transaction.work(
                connection, Sql.list(connection, Instant.class, beginManaged, timeout).getFirst()),
        connection -> {
          try (transaction) {
            Sql.execute(
                connection,
                CHECK + TAKE_ROLE + transaction.mark() + RESTORE_ROLE,
                transaction.arguments(ledger).toArray());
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

    /** The arguments of {@link #mark}. None is null, so that the driver knows all types. */
    List<Object> arguments(String ledger) {
      String start = String.valueOf(began);
      if (done.size() == 1) {
        Observation one = done.getFirst();
        return List.of(
            one.task(),
            one.attempt(),
            Objects.toString(one.lease().claimedAt(), ""),
            Objects.requireNonNullElse(one.effect(), new byte[0]),
            start,
            ledger);
      }
      List<Object> keys = LeaseKey.arguments(done.stream().map(Observation::lease).toList());
      return List.of(
          keys.get(0),
          keys.get(1),
          keys.get(2),
          Sql.array("bytea", done.stream().map(Observation::effect).toList()),
          start,
          ledger);
    }

    @Override
    public void close() {
      if (watched != null) {
        watched.close();
      }
    }
  }
}
