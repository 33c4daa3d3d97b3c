package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.operations.Attribution.because;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.CancelAnswer;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.operations.OperatorLedger.Scope;
import io.escapement.ledger.wake.TaskEnds;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A dispatcher without Kafka: what is new is found by the sweep, or by a hint of its process. */
class DispatcherPostgresTest {

  private final TestClock clock = TestClock.running();
  private final DispatcherFixture fixture;
  private final TestLedger db;
  private final IngestLedger ingest;
  private final TestOperator operator;

  DispatcherPostgresTest(@TempDir Path directory) {
    fixture = new DispatcherFixture(directory);
    db = fixture.db;
    ingest = fixture.ingest;
    operator = fixture.operator;
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void twoThatOwnAllSlotsDoEachTaskOnce() {
    List<Dispatcher> both =
        List.of(start(effect("work", Task::data)), start(effect("work", Task::data)));
    await()
        .until(() -> both.stream().allMatch(one -> one.stats().slots() == DispatcherFixture.SLOTS));

    fixture.submit(400, i -> request("n" + i));

    fixture.awaitState("DONE", 400);
    assertThat(db.number("select count(*) from escapement.attempt where outcome <> 'RELEASED'"))
        .isEqualTo(400);
  }

  @Test
  void dueTasksAreDoneOnceEachWithTheirEffect() {
    Submission.Request[] many = new Submission.Request[500];
    for (int i = 0; i < many.length; i++) {
      many[i] = request("n" + i).tenant("tenant" + i % 5).value("v" + i).build();
    }
    assertThat(db.submit(ingest, many)).containsOnly(Decision.ACCEPTED);
    start(effect("work", Task::data));
    fixture.awaitState("DONE", 500);
    assertThat(
            db.number(
                "select count(*) from escapement.effect e join escapement.intent i"
                    + " on i.id = e.task_id where e.bytes = i.value"))
        .isEqualTo(500);
  }

  @Test
  void aDelayedTaskIsNotRunBeforeItsTimeAndNotForgotten() {
    db.submit(ingest, request("later").dueAt(Instant.now().plus(Duration.ofMillis(1500))).build());
    start(effect("work", task -> new byte[0]));
    fixture.awaitState("DONE", 1);
    assertThat(
            db.number(
                "select count(*) from escapement.attempt where claimed_at >= due_at and number = 1"))
        .isEqualTo(1);
    assertThat(db.number("select count(*) from escapement.attempt")).isEqualTo(1);
  }

  /** A handler writes in the ledger's database: calls to the outside are not its work. */
  @Test
  void aTaskOfAnExternalChannelIsLeftAloneThoughItsKindHasAHandler() {
    operator.defineChannel(TestOperator.opaque("mail", Duration.ofSeconds(5)), "test");
    operator.defineKind(KindDefinition.local("letter").withChannel("mail"), "test");
    db.submit(ingest, request("call").kind("letter").build());
    start(effect("letter", task -> new byte[0]), effect("work", task -> new byte[0]));
    db.submit(ingest, request("local").build());
    fixture.awaitState("DONE", 1);
    assertThat(
            db.column("select state || ' ' || attempt from escapement.task where kind = 'letter'"))
        .containsExactly("SCHEDULED 0");
  }

  @Test
  void whatIsPausedWaitsAndRunsOnceItIsResumed() {
    operator.run("select escapement.set_tenant('acme')");
    operator.pause(Scope.TENANT, "acme", because("test"));
    db.submit(ingest, request("paused").build(), request("other").tenant("south").build());
    start(effect("work", task -> new byte[0]));
    fixture.awaitState("DONE", 1);
    assertThat(db.column("select tenant from escapement.task where state = 'SCHEDULED'"))
        .containsExactly("acme");
    operator.resume(Scope.TENANT, "acme", because("test"));
    fixture.awaitState("DONE", 2);
  }

  @Test
  void whatFailsIsTriedAgainAndThenDone() {
    quickBackoff();
    AtomicInteger tries = new AtomicInteger();
    start(
        effect(
            "work",
            task -> {
              if (tries.incrementAndGet() < 3) {
                throw new IllegalStateException("not yet");
              }
              return new byte[0];
            }));
    db.submit(ingest, request("a").build());
    fixture.awaitState("DONE", 1);
    assertThat(db.column("select outcome from escapement.attempt order by number"))
        .containsExactly("FAILED", "FAILED", "COMPLETED");
    assertThat(db.column("select detail from escapement.attempt where number = 1"))
        .singleElement()
        .asString()
        .startsWith("java.lang.IllegalStateException: not yet\n  at io.escapement");
  }

  @Test
  void aHandlerThatReturnsNoEffectHasAnEmptyOne() {
    start(effect("work", task -> null));
    db.submit(ingest, request("a").build());
    fixture.awaitState("DONE", 1);
    assertThat(db.column("select length(bytes) from escapement.effect")).containsExactly("0");
  }

  @Test
  void anErrorInAHandlerIsItsOwnTasksFailureOnly() {
    quickBackoff();
    start(
        effect(
            "work",
            task -> {
              if (task.eventId().equals("bad")) {
                throw new StackOverflowError("deep");
              }
              return new byte[0];
            }));
    db.submit(ingest, request("bad").maxAttempts(2).build(), request("good").build());
    fixture.awaitState("DONE", 1);
    fixture.awaitState("FAILED", 1);
  }

  @Test
  void aTransactionalHandlersRowsCommitWithItsTask() {
    db.execute(
        "create table public.booking (id text primary key);"
            + "grant insert on public.booking to escapement_dispatcher");
    quickBackoff();
    start(
        new TransactionalHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public HandlerResult handle(Task task, Connection connection) throws Exception {
            try (PreparedStatement insert =
                connection.prepareStatement("insert into public.booking values (?)")) {
              insert.setString(1, task.eventId() + "/" + task.attempt());
              insert.executeUpdate();
            }
            return task.attempt() == 1
                ? HandlerResult.failed("first try")
                : HandlerResult.done(new byte[0]);
          }
        });
    db.submit(ingest, request("a").build());
    fixture.awaitState("DONE", 1);
    assertThat(db.column("select id from public.booking")).containsExactly("a/2");
  }

  /** Nobody has polled, so the ledger sends no wake-up. A reused id has a suffix. */
  @ParameterizedTest
  @ValueSource(strings = {"", "~0123456789abcde"})
  void aHandlersCommitWakesTheWaitersOfItsJvm(String suffix) {
    start(
        new TransactionalHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public HandlerResult handle(Task task, Connection connection) {
            return HandlerResult.done(new byte[0]);
          }
        });
    try (TaskEnds waiter = new TaskEnds()) {
      waiter.watch("/test", "awaited");
      db.submit(ingest, request("awaited" + suffix).build());
      assertTimeoutPreemptively(Duration.ofMinutes(2), () -> waiter.pause(Duration.ofHours(1)));
    }
  }

  @Test
  void aTransactionThatOutlivesItsLeaseLeavesNothingAndIsRunAgainHere() {
    db.execute(
        "create table public.booking (id text primary key);"
            + "grant insert on public.booking to escapement_dispatcher");
    quickBackoff();
    start(
        new TransactionalHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public HandlerResult handle(Task task, Connection connection) throws Exception {
            try (PreparedStatement insert =
                connection.prepareStatement("insert into public.booking values (?)")) {
              insert.setString(1, task.eventId() + "/" + task.attempt());
              insert.executeUpdate();
            }
            if (task.attempt() == 1) {
              db.expireLeases();
            }
            return HandlerResult.done(new byte[0]);
          }
        });
    db.submit(ingest, request("a").build());
    fixture.awaitState("DONE", 1);
    assertThat(db.column("select id from public.booking")).containsExactly("a/2");
  }

  @Test
  void aKindWithoutHandlerIsNeitherClaimedNorFailedUntilSomebodyHasOne() {
    operator.defineKind(KindDefinition.local("unknown"), "test");
    db.submit(ingest, request("a").kind("unknown").build(), request("b").build());
    start(effect("work", task -> new byte[0]));
    fixture.awaitState("DONE", 1);
    assertThat(db.column("select attempt from escapement.task where kind = 'unknown'"))
        .containsExactly("0");
    start(effect("unknown", task -> new byte[0]), effect("work", task -> new byte[0]));
    fixture.awaitState("DONE", 2);
  }

  @Test
  void aCancelledTaskIsInterruptedAndLeavesNoEffect() throws Exception {
    operator.defineKind(KindDefinition.local("work").withLease(DispatcherFixture.LEASE), "test");
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch interrupted = new CountDownLatch(1);
    start(
        effect(
            "work",
            task -> {
              begun.countDown();
              try {
                new CountDownLatch(1).await();
              } catch (InterruptedException e) {
                interrupted.countDown();
              }
              return new byte[0];
            }));
    db.submit(ingest, request("a").build());
    await().until(() -> begun.getCount() == 0);
    assertThat(operator.cancel("/test", "a", false, "test"))
        .extracting(CancelAnswer::result)
        .containsExactly(CancelAnswer.Result.REQUESTED);
    clock.advance(DispatcherFixture.UNTIL_RENEWAL);
    await().until(() -> interrupted.getCount() == 0);
    fixture.awaitState("CANCELLED", 1);
    assertThat(db.number("select count(*) from escapement.effect")).isZero();
  }

  @Test
  void aLongHandlerKeepsItsLease() throws Exception {
    operator.defineKind(KindDefinition.local("work").withLease(DispatcherFixture.LEASE), "test");
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch release = new CountDownLatch(1);
    start(
        effect(
            "work",
            task -> {
              begun.countDown();
              release.await();
              return new byte[0];
            }));
    db.submit(ingest, request("a").build());
    await().until(() -> begun.getCount() == 0);
    // Together longer than the lease.
    for (int renewal = 0; renewal < 4; renewal++) {
      String leaseEnd = "select lease_until from escapement.task";
      List<String> before = db.column(leaseEnd);
      clock.advance(DispatcherFixture.UNTIL_RENEWAL);
      await().until(() -> !db.column(leaseEnd).equals(before));
    }
    release.countDown();
    fixture.awaitState("DONE", 1);
    assertThat(db.column("select outcome from escapement.attempt")).containsExactly("COMPLETED");
  }

  @Test
  void aStopDrainsWhatRunsAndHandsBackWhatHasNotBegun() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    CountDownLatch begun = new CountDownLatch(16);
    Dispatcher dispatcher =
        start(
            effect(
                "work",
                task -> {
                  if (task.eventId().startsWith("slow")) {
                    begun.countDown();
                    release.await();
                  }
                  return new byte[0];
                }));
    // Handlers have shown that they are quick, so tasks are claimed that wait for a thread.
    fixture.submit(300, i -> request("quick" + i));
    fixture.awaitState("DONE", 300);
    fixture.submit(40, i -> request("slow" + i));
    await().until(() -> begun.getCount() == 0 && dispatcher.stats().claimed() > 300 + 16);

    Thread stop = new Thread(dispatcher::close);
    stop.start();
    await()
        .until(
            () ->
                db.number(
                        "select count(*) from escapement.task where state = 'SCHEDULED'"
                            + " and tries_left = 5")
                    == 24);
    assertThat(db.number("select count(*) from escapement.attempt where outcome = 'RELEASED'"))
        .isPositive();
    release.countDown();
    stop.join();
    assertThat(db.number("select count(*) from escapement.task where state = 'DONE'"))
        .isEqualTo(300 + 16);
    start(effect("work", task -> new byte[0]));
    fixture.awaitState("DONE", 340);
  }

  @Tag("long")
  @Test
  void moreThanFitsIntoMemoryIsFetchedAsRoomAppears() {
    Submission.Request[] many = new Submission.Request[2_000];
    for (int i = 0; i < many.length; i++) {
      many[i] = request("n" + i).tenant("tenant" + i % 3).build();
    }
    db.submit(ingest, many);
    fixture.start(
        DispatcherFixture.with(fixture.config(), Map.of("knownLimit", 300)),
        effect("work", task -> new byte[0]));
    fixture.awaitState("DONE", 2_000);
  }

  private static TaskHandler effect(String kind, DispatcherFixture.Work work) {
    return DispatcherFixture.handler(kind, work);
  }

  private Dispatcher start(TaskHandler... handlers) {
    DispatcherConfig config = DispatcherFixture.sized(fixture.config(), 50_000, 64, 16);
    return fixture.start(config, clock, new Channels(List.of()), handlers);
  }

  private void quickBackoff() {
    operator.defineKind(
        KindDefinition.local("work").withBackoff(Duration.ofMillis(20), Duration.ofMillis(50), 0),
        "test");
  }
}
