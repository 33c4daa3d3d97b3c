package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.SLOTS;
import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.dispatcher.DispatcherFixture.sized;
import static io.escapement.dispatcher.DispatcherFixture.timed;
import static io.escapement.dispatcher.DispatcherFixture.withKafka;
import static io.escapement.ledger.Requests.request;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.ProcessReporter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of the work of a dispatcher that is killed. */
@Tag("long")
@Order(1)
class KilledDispatcherCrashTest {

  private static final int PARTITIONS = 4;
  private static final int HELD = 24;

  @TempDir Path directory;
  private DispatcherFixture fixture;

  @BeforeEach
  void open() {
    fixture = new DispatcherFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Calls something outside, and then its first attempt never ends. */
  static final class CallAndHang implements EffectHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task) throws Exception {
      call(Path.of(System.getProperty("test.directory")), task);
      if (task.attempt() == 1) {
        new CountDownLatch(1).await();
      }
      return HandlerResult.done(task.data());
    }
  }

  /** Done at once. */
  static final class Done implements EffectHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task) {
      return HandlerResult.done(task.data());
    }
  }

  /** Writes a row in a shared transaction. Some first attempts then fail. */
  static class SharedFee implements TransactionalHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public int tasksPerTransaction() {
      return 50;
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) throws Exception {
      try (Statement statement = connection.createStatement()) {
        statement.execute("insert into public.fee (task) values (" + task.id() + ")");
      }
      return task.attempt() == 1 && task.id() % 97 == 0
          ? HandlerResult.failed("once")
          : HandlerResult.done(null);
    }
  }

  /** Never ends the first transaction that has the rows of two tasks. */
  static final class SharedFeeAndHang extends SharedFee {
    @Override
    public HandlerResult handle(Task task, Connection connection) throws Exception {
      HandlerResult result = super.handle(task, connection);
      try (Statement statement = connection.createStatement();
          ResultSet second =
              statement.executeQuery(
                  "select from public.fee where xact = pg_current_xact_id() offset 1")) {
        if (second.next()) {
          call(Path.of(System.getProperty("test.directory")), task);
          new CountDownLatch(1).await();
        }
      }
      return result;
    }
  }

  /** What the world outside has seen: a line a call, with the task's key and the attempt. */
  private static void call(Path directory, Task task) throws Exception {
    Files.writeString(
        directory.resolve("calls"),
        task.idempotencyKey() + " " + task.attempt() + "\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  /**
   * The other has slots whose tasks the first still runs. It takes all tasks when their leases end,
   * although the next sweep and the next load are twenty minutes away, and the group still waits
   * for the dead one.
   */
  @Test
  void aLeaseIsNotStolenAndItsEndIsNoticedByATimer() throws Exception {
    fixture.useBroker(PARTITIONS);
    TestClock clock = TestClock.running();
    fixture.operator.defineKind(
        KindDefinition.local("work").withLease(DispatcherFixture.LEASE), "test");
    fixture.submit(HELD, i -> request("n" + i));
    DispatcherProcess first =
        fixture.startProcess(
            "first",
            withKafka(
                sized(fixture.config(), 1_000, HELD, HELD),
                "session.timeout.ms",
                DispatcherFixture.LONG_SESSION_MILLIS),
            CallAndHang.class);
    fixture.awaitState("CLAIMED", HELD);
    Dispatcher other =
        fixture.start(
            timed(fixture.config(), Duration.ofMinutes(40), Duration.ofMinutes(20)),
            clock,
            new Channels(List.of()),
            handler(Task::data));
    await().until(() -> other.stats().slots() == SLOTS / 2 && first.slots() == 128);
    await().until(() -> other.stats().timers() > 0);
    // On a busy machine, the first hands back tasks whose threads start late.
    String kept =
        """
        select distinct state || ' ' || attempt from escapement.task
        where id not in (select task from escapement.attempts where outcome = 'RELEASED')""";
    assertThat(fixture.db.column(kept)).containsExactly("CLAIMED 1");

    fixture.kill(first);
    fixture.db.expireLeases();
    clock.advance(DispatcherFixture.LEASE.plusMinutes(1));
    // Also those in the slots of the dead one, which the group does not miss yet.
    fixture.awaitState("DONE", HELD);
  }

  @Test
  void aWheelThatIsLostCostsNoTask() {
    fixture.operator.defineKind(
        KindDefinition.local("work").withLease(DispatcherFixture.LEASE), "test");
    Instant start = fixture.ingest.clock();
    // A third is due, a third gets timers that never fire, a third is beyond the horizon.
    fixture.submit(
        3 * HELD, i -> request("n" + i).dueAt(start.plus(Duration.ofMinutes(45L * (i % 3)))));
    Duration sweep = Duration.ofMillis(500);
    DispatcherProcess lost =
        fixture.startProcess(
            "lost", timed(fixture.config(), Duration.ofHours(1), sweep), Done.class);
    await().until(() -> effects() == HELD && lost.timers() >= HELD);

    fixture.kill(lost);
    fixture.db.execute(
        "update escapement.task set due_at = now() + id * interval '20 ms' where state = 'SCHEDULED'");
    // The control: the wheel is lost indeed, its tasks' time comes and nothing runs them.
    await().until(() -> waiting("due_at < clock_timestamp() - interval '100 ms'") > 0);
    assertThat(effects()).isEqualTo(HELD);

    var _ = fixture.start(timed(fixture.config(), Duration.ofSeconds(2), sweep), new Done());
    fixture.awaitState("DONE", 3 * HELD);
    assertThat(effects()).isEqualTo(3 * HELD);
    assertThat(
            fixture.db.number(
                "select count(*) from escapement.attempt where outcome = 'COMPLETED'"))
        .isEqualTo(3 * HELD);
    assertThat(
            fixture.db.number("select count(*) from escapement.attempt where claimed_at < due_at"))
        .isZero();
  }

  @Test
  void anotherPartFinalizesTheMarksOfADispatcherThatWasKilledBeforeItCould() {
    fixture.operator.defineKind(
        KindDefinition.local("work").withLease(DispatcherFixture.LEASE), "test");
    String finalizing =
        "execute on function escapement.internal_finalize_marks, escapement.internal_sweep_marks";
    fixture.db.execute(
        "create table public.fee (task bigint); select escapement.set_key_mode('work', 'ORDERED'); revoke "
            + finalizing
            + " from escapement_dispatcher");
    fixture.submit(3 * HELD, i -> request("n" + i).subject("key" + i % HELD));
    DispatcherProcess killed = fixture.startProcess("killed", fixture.config(), SharedFee.class);
    await().until(() -> effects() == HELD);
    fixture.kill(killed);
    fixture.db.execute("grant " + finalizing + " to escapement_dispatcher");
    fixture.db.expireLeases();
    String outcomes =
        "select count(*) from escapement.outbox, regexp_matches(events, '^O.done', 'gn')";
    assertThat(fixture.db.number(outcomes)).as("the control: nothing is finalized").isZero();
    assertThat(fixture.db.column("select state from escapement.find_task('/test', 'n0', 'work')"))
        .containsExactly("DONE");
    assertThat(fixture.db.column("select escapement.cancel_task('/test', 'n0', 'work')"))
        .containsExactly("TOO_LATE");

    try (Loop reporter =
        ProcessReporter.start(
            new Loops(System::nanoTime), fixture.ingest, "ingest", ProcessReport::stopped)) {
      fixture.awaitState("DONE", HELD);
      assertThat(reporter.failuresInRow()).isZero();
    }
    fixture.db.execute("select escapement.advance_keys(1000)");
    assertThat(waiting("due_at is not null")).as("one step of each key").isEqualTo(HELD);
    assertThat(fixture.db.number("select used_tasks from escapement.budgets where tenant is null"))
        .isEqualTo(2 * HELD);

    var _ = fixture.start(fixture.config(), new SharedFee());
    fixture.awaitState("DONE", 3 * HELD);
    assertThat(fixture.db.number(outcomes)).isEqualTo(3 * HELD);
    assertThat(fixture.db.column("select task from public.fee"))
        .hasSize(3 * HELD)
        .doesNotHaveDuplicates();
  }

  @Test
  void sharedTransactionsLeaveOneRowForEachDoneTaskDespiteFailuresCancellationsAndAKill() {

    fixture.operator.defineKind(
        KindDefinition.local("work").withLease(DispatcherFixture.LEASE), "test");
    fixture.db.execute(
        "create table public.fee (id serial, task bigint, xact xid8 default pg_current_xact_id())");
    fixture.submit(300, i -> request("n" + i));
    DispatcherProcess killed =
        fixture.startProcess(
            "killed", sized(fixture.config(), 1_000, 64, 1), SharedFeeAndHang.class);
    await().until(() -> Files.exists(directory.resolve("calls")));
    fixture.db.execute(
        """
        select escapement.cancel(namespace, event_id) from escapement.requests
        where task = (select min(id) from escapement.task where state = 'CLAIMED')""");

    fixture.kill(killed);
    fixture.db.expireLeases();
    var _ = fixture.start(fixture.config(), new SharedFee());
    await()
        .until(
            () ->
                fixture.db.number("select count(*) from escapement.task where state < 'DONE'")
                    == 0);

    assertThat(fixture.db.column("select task from public.fee order by 1"))
        .isEqualTo(
            fixture.db.column("select id from escapement.task where state = 'DONE' order by 1"));
    assertThat(fixture.db.number("select count(*) - count(distinct xact) from public.fee"))
        .as("transactions were shared")
        .isPositive();
    assertThat(fixture.db.number("select max(id) - count(*) from public.fee"))
        .as("the control: a sequence is not rolled back, and shows the repeated calls")
        .isPositive();
  }

  @Test
  void aCallThatIsRepeatedAfterACrashCarriesTheSameKey() throws Exception {
    fixture.operator.defineKind(
        KindDefinition.local("work").withLease(DispatcherFixture.LEASE), "test");
    DispatcherProcess killed = fixture.startProcess("killed", fixture.config(), CallAndHang.class);
    fixture.submit(1, i -> request("call"));
    Path calls = directory.resolve("calls");
    await().until(() -> Files.exists(calls) && Files.size(calls) > 0);
    fixture.kill(killed);
    fixture.db.expireLeases();
    var _ =
        fixture.start(
            fixture.config(),
            handler(
                task -> {
                  call(directory, task);
                  return task.data();
                }));
    fixture.awaitState("DONE", 1);

    List<String> seen = Files.readAllLines(calls, UTF_8);
    assertThat(seen).hasSize(2);
    assertThat(seen.stream().map(line -> line.substring(0, line.indexOf(' '))))
        .as("by the task's key the provider knows the second for the first")
        .containsOnly(seen.get(0).substring(0, seen.get(0).indexOf(' ')));
    assertThat(new HashSet<>(seen))
        .as("the control: with the attempt in the key there would be two effects")
        .hasSize(2);
  }

  private long effects() {
    return fixture.db.number("select count(*) from escapement.effect");
  }

  private long waiting(String condition) {
    return fixture.db.number(
        "select count(*) from escapement.task where state = 'SCHEDULED' and " + condition);
  }
}
