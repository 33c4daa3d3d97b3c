package io.escapement.dispatcher.execution;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.api.TaskInterceptor;
import io.escapement.api.TransactionalHandler;
import io.escapement.dispatcher.discovery.DriverMailbox;
import io.escapement.dispatcher.limits.Breakers;
import io.escapement.dispatcher.limits.LaneLimits;
import io.escapement.dispatcher.limits.Outages;
import io.escapement.dispatcher.limits.Throttle;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Route;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.metrics.Meters;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A pool of handler threads on a real ledger. The test claims, and the clock stands still, so the
 * groups are always the same. Tasks have the ids 1, 2, 3 and so on, and add rows to {@code fee}.
 */
final class PoolFixture implements AutoCloseable {

  @FunctionalInterface
  interface Body {
    HandlerResult run(Task task, Connection connection) throws Exception;
  }

  static final HandlerResult DONE = HandlerResult.done(null);
  static final Duration LEASE = Duration.ofMinutes(5);

  final TestLedger db = TestLedger.reused();
  final TestClock clock = TestClock.manual();
  final DispatchLedger ledger = db.dispatcher();
  final Counters counters = new Counters(new Meters(db.meters()));
  final InFlightTasks inFlight = new InFlightTasks(1_000);
  final Finisher finisher = new Finisher(ledger, Duration.ZERO, (queue, tasks) -> {}, clock);
  final Completer completer = new Completer(ledger, counters, finisher, 100, System::nanoTime);
  final List<TaskInterceptor> interceptors = new ArrayList<>();
  HandlerPool pool;
  Renewer renewer;

  private final IngestLedger ingest = db.ingest();
  private Throttle throttle;
  private final List<HandlerPool> pools = new ArrayList<>();
  private int submitted;

  PoolFixture() {
    db.execute(
        """
        select escapement.define_kind('work', p_lease => '5 minutes', p_backoff_base => '0',
          p_max_attempts => 20, p_exhaustion => 'QUARANTINED')""");
    changeSchemaUnnoticed(
        "create table public.fee (task int, xact xid8 default pg_current_xact_id())");
    limit(LaneLimits.NONE);
  }

  /** A database is reused only if its event trigger has seen no change of the schema. */
  private void changeSchemaUnnoticed(String sql) {
    db.execute("do $$ begin set local session_replication_role = replica; " + sql + "; end $$");
  }

  void limit(LaneLimits limits) {
    throttle = new Throttle(limits, Set.of(), new Breakers(Outages.DEFAULT, clock), 0, clock);
  }

  static TransactionalHandler handler(int tasksPerTransaction, Body body) {
    return new TransactionalHandler() {
      @Override
      public String kind() {
        return "work";
      }

      @Override
      public int tasksPerTransaction() {
        return tasksPerTransaction;
      }

      @Override
      public HandlerResult handle(Task task, Connection connection) throws Exception {
        return body.run(task, connection);
      }
    };
  }

  static int number(Task task) {
    return Integer.parseInt(task.eventId());
  }

  static HandlerResult charge(Task task, Connection connection) throws SQLException {
    execute(connection, "insert into public.fee values (" + number(task) + ")");
    return DONE;
  }

  static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  void submit(int count, IntFunction<String> tenant) {
    db.submit(
        ingest,
        IntStream.rangeClosed(submitted + 1, submitted + count)
            .mapToObj(i -> request("" + i).tenant(tenant.apply(i)).build())
            .toArray(Submission.Request[]::new));
    submitted += count;
  }

  void serve(int threads, TaskHandler handler) {
    pool =
        new HandlerPool(
            kind -> handler,
            new Interceptors(interceptors),
            ledger,
            completer,
            counters,
            threads,
            clock);
    pools.add(pool);
    renewer = new Renewer(ledger, pool, counters, clock);
    renewer.watch(inFlight);
  }

  /** Runs new tasks of one tenant on one thread, to the end of their first attempts. */
  void run(int count, TaskHandler handler) {
    submit(count, i -> "tenant");
    serve(1, handler);
    claim();
    awaitFinished();
  }

  /** Claims all that is due, and starts it in the order of the ids. */
  void claim() {
    claimOnly();
    pool.startWaiting();
  }

  void claimOnly() {
    claimOnly(Duration.ZERO);
  }

  void claimOnly(Duration took) {
    lease(took).forEach(pool::add);
  }

  /** Claims all that is due, without giving it to the pool. */
  List<InFlightTask> lease(Duration took) {
    List<InFlightTask> tasks = new ArrayList<>();
    List<ClaimedTask> claimed =
        claimDue(ledger, "" + UUID.randomUUID(), "default", WorkFilter.ANY, 1000).stream()
            .map(answer -> ((ClaimAnswer.Claimed) answer).lease())
            .sorted(Comparator.comparingInt(task -> Integer.parseInt(task.id())))
            .toList();
    assertThat(inFlight.reserve(claimed.size())).isPositive();
    for (ClaimedTask task : claimed) {
      long now = clock.getAsLong();
      InFlightTask started =
          new InFlightTask(
              task,
              inFlight,
              new DriverMailbox(null),
              now - took.toNanos(),
              throttle.tryAcquire(new Route(task.kind(), task.channel()), now),
              clock);
      inFlight.add(started);
      tasks.add(started);
    }
    return tasks;
  }

  void awaitFinished() {
    await()
        .pollInSameThread()
        .until(
            () -> {
              if (inFlight.size() > 0) {
                completer.runOnce();
              }
              return inFlight.size() == 0;
            });
    finisher.finish();
  }

  /** The tasks that have a row, once for each row. */
  List<Integer> fees() {
    return db.column("select task from public.fee order by 1").stream()
        .map(Integer::valueOf)
        .toList();
  }

  /** How many rows each transaction has written, in order. */
  List<String> groups() {
    return db.column("select count(*) from public.fee group by xact order by xact");
  }

  /** The tasks that were not done at once: id, state, last outcome and tries used. */
  List<String> others() {
    return db.column(
        """
        select concat_ws(' ', r.event_id, r.state, r.outcome, 20 - t.tries_left)
        from escapement.requests r join escapement.task t on t.id = r.task
        where t.state <> 'DONE' or t.attempt > 1 order by r.event_id::int""");
  }

  static List<Integer> allBut(int count, Integer... missing) {
    return IntStream.rangeClosed(1, count)
        .boxed()
        .filter(i -> !Set.of(missing).contains(i))
        .toList();
  }

  @Override
  public void close() {
    try {
      for (HandlerPool one : pools) {
        assertThat(one.stop(Duration.ofMinutes(1))).isTrue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    assertThat(db.operator().audit()).isEmpty();
    changeSchemaUnnoticed("drop table public.fee");
    db.drop();
  }
}
