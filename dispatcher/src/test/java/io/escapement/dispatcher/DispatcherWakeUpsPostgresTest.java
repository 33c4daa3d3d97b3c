package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.timed;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Task;
import io.escapement.dispatcher.discovery.InProcessHints;
import io.escapement.dispatcher.discovery.WakeUpHints;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.Prelude;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.PositionAdvance.WhenFull;
import io.escapement.ledger.wake.ProcessWakeUps;
import io.escapement.ledger.wake.WakeUps;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No ingest runs and the dispatcher's clock stands still, so only a wake-up starts a task. */
class DispatcherWakeUpsPostgresTest {

  private static final String ENQUEUE =
      """
      select setval('escapement.next_wake_up', 1),
        escapement.enqueue('/app', '%s', 'work', 'a', 'acme')""";

  private static final String WITHOUT_HINT =
      "select count(*) from escapement.outbox where events ^@ 'R' and events !~ '\\nD'";

  private static final PartitionKey PARTITION = new PartitionKey("requests", UUID.randomUUID(), 0);

  private static class Offered implements Prelude {
    private final String statements;
    private volatile boolean committed;

    Offered(String statements) {
      this.statements = statements;
    }

    @Override
    public String statements() {
      return statements;
    }

    @Override
    public int bind(PreparedStatement statement) {
      return 0;
    }

    @Override
    public void committed(List<ResultSet> results) throws SQLException {
      committed = true;
    }
  }

  @TempDir static Path directory;

  private final TestClock clock = TestClock.manual();
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private final List<Thread> handlerThreads = new CopyOnWriteArrayList<>();
  private final AtomicInteger takenOffers = new AtomicInteger();
  private DispatcherFixture fixture;
  private WakeUps wakeUps;
  private Runnable unsubscribe;
  private Dispatcher dispatcher;

  @BeforeEach
  void start() {
    fixture = new DispatcherFixture(directory);
    wakeUps = new ProcessWakeUps(fixture.db.config());
    unsubscribe = wakeUps.subscribe((line, own) -> !heard.add(line));
    await().until(() -> heard.contains("listening"));
    fixture.submit(1, i -> request("first"));
    DispatcherConfig config = timed(fixture.config(), Duration.ofHours(1), Duration.ofMinutes(30));
    dispatcher =
        Dispatcher.start(
            config,
            fixture.db.dispatcher(config.ledger()),
            new Handlers(
                List.of(
                    DispatcherFixture.handler(
                        task -> {
                          handlerThreads.add(Thread.currentThread());
                          return task.data();
                        }))),
            new Channels(List.of()),
            DispatcherOptions.NONE,
            new WakeUpHints(new InProcessHints(), wakeUps),
            clock);
    awaitDone("first");
  }

  @AfterEach
  void close() {
    dispatcher.close();
    unsubscribe.run();
    fixture.close();
  }

  @Test
  void aCommittedRequestIsAdmittedByTheClaimOfItsTask() {
    fixture.db.execute(
        ENQUEUE.formatted("silent") + "; select escapement.internal_take_wake_ups()");
    fixture.db.execute(ENQUEUE.formatted("woken"));

    awaitDone("first", "woken");
    assertThat(fixture.db.column("select event_id from escapement.enqueued"))
        .as("the control")
        .containsExactly("silent");
  }

  @Test
  void aProcessWakesItsOwnDispatcherWithoutANotification() {
    String lines =
        fixture
            .db
            .column(
                "select escapement.internal_take_wake_ups() from (%s offset 0) e"
                    .formatted(ENQUEUE.formatted("own")))
            .getFirst();

    assertThat(wakeUps.deliver(lines.replace("default", "other"))).isFalse();
    assertThat(wakeUps.deliver(lines)).isTrue();

    awaitDone("first", "own");
  }

  /** An offer can find the dispatcher busy, so it is repeated until one has left no hint. */
  @Test
  void aDueRecordIsAdmittedByTheClaimOfItsTask() {
    IngestLedger ingest = fixture.db.ingest();
    ingest.announceTo(wakeUps);
    fixture.db.submit(ingest, request("later").dueAt(Instant.now().plusSeconds(1_800)).build());
    assertThat(fixture.db.number(WITHOUT_HINT)).as("the control").isZero();

    AtomicInteger sent = new AtomicInteger();
    await()
        .until(
            () -> {
              assertThat(fixture.db.submit(ingest, request("r" + sent.incrementAndGet()).build()))
                  .containsExactly(Decision.ACCEPTED);
              return fixture.db.number(WITHOUT_HINT) > 0;
            });

    awaitDoneAsTimePasses(1 + sent.get());
    assertThat(wakeUps.offer(Set.of("work", "unknown"), new Offered("select 1/0; "))).isFalse();
  }

  @Test
  void anOfferedRecordIsHeldWhileTheBudgetIsFull() {
    IngestLedger ingest = ingestThatWaitsForTheDispatcher();
    fixture.submit(1, i -> request("timer").dueAt(Instant.now().plusSeconds(7_200)));
    fixture.db.operator().setLimits(1, 1_000, "test");
    AdmissionBatch batch =
        new AdmissionBatch(
            List.of(new PositionAdvance(PARTITION, null, 1, null, WhenFull.HOLD_FOR_LEDGER)),
            List.of(request("held").build()));

    assertThat(((Admission.Decided) ingest.admit(batch)).held())
        .containsExactly(new Admission.Decided.Held(0, 0, Decision.GLOBAL_FULL));
    assertThat(fixture.db.number("select count(*) from escapement.task")).isEqualTo(2);

    fixture.db.operator().setLimits(1_000, 1_000, "test");
    ingest.admit(
        new AdmissionBatch(List.of(new PositionAdvance(PARTITION, 0L, 1)), batch.submissions()));
    awaitDone("first", "held");
    assertThat(takenOffers).hasValue(2);
  }

  /** Its producer's clock is ahead, so its cancellation may still wait in Kafka. */
  @Test
  void anOfferedRecordThatIsDeferredStartsOnlyAfterItsRelease() {
    IngestLedger ingest = ingestThatWaitsForTheDispatcher();
    Instant now = Instant.now();
    ingest.admit(
        new AdmissionBatch(
            List.of(new PositionAdvance(PARTITION, null, 2)),
            List.of(
                request("late").issuedAt(now.plusSeconds(30)).dueAt(now.minusSeconds(1)).build(),
                request("control").offset(1).build())),
        true);
    assertThat(takenOffers).hasValue(1);
    awaitDone("first", "control");
    assertThat(fixture.db.column("select event_id from escapement.deferred"))
        .containsExactly("late");

    assertThat(ingest.catchUp().release(PARTITION, 2, now.plusSeconds(60), 10)).isOne();
    awaitDoneAsTimePasses(3);
  }

  @Test
  void tasksThatDoNotOverlapRunOnOneThread() {
    AtomicInteger sent = new AtomicInteger(1);
    // The pool first starts all its threads.
    await()
        .pollInterval(Duration.ofMillis(5))
        .until(
            () -> {
              clock.advance(Duration.ofMillis(200));
              if (dispatcher.stats().done() == sent.get()) {
                fixture.submit(1, i -> request("r" + sent.incrementAndGet()));
              }
              List<Thread> seen = List.copyOf(handlerThreads);
              return seen.size() > 4
                  && Set.copyOf(seen.subList(seen.size() - 4, seen.size())).size() == 1;
            });
  }

  /** One driver admits the whole batch, and hints the task of the other queue. */
  @Test
  void aBatchThatIsAdmittedByAClaimWakesAnotherQueue() {
    fixture.db.execute("select escapement.define_kind('far', 'elsewhere')");
    Offered both =
        new Offered(
            """
            select set_config('escapement.admitted', '{}', true);
            select escapement.submit('/app', 'near', 'acme', 'work', 'x'),
              escapement.submit('/app', 'far', 'acme', 'far', 'x');""");
    await().until(() -> wakeUps.offer(Set.of("work"), both));

    awaitDone("first", "near");
    await().until(() -> heard.stream().anyMatch(line -> line.matches("tasks elsewhere [\\d:]+")));
    assertThat(fixture.db.column("select left(events, 11) from escapement.outbox"))
        .containsOnlyOnce("D\telsewhere");
  }

  @Test
  void thePublicStartListens() {
    String listeners =
        """
        select count(*) from pg_stat_activity
        where datname = current_database() and application_name = 'escapement-listener'""";
    unsubscribe.run();
    dispatcher.close();
    await().until(() -> fixture.db.number(listeners) == 0);

    dispatcher =
        Dispatcher.start(
            fixture.config(),
            new Handlers(List.of(DispatcherFixture.handler(Task::data))),
            new Channels(List.of()),
            fixture.db.meters());
    await().until(() -> fixture.db.number(listeners) == 1);
    dispatcher.close();
    await().until(() -> fixture.db.number(listeners) == 0);
  }

  @Test
  void aRecordWaitsForTheBudgetsInIngestAndNotInTheDispatcher() {
    IngestLedger ingest = fixture.db.ingest();
    ingest.announceTo(wakeUps);
    fixture.submit(1, i -> request("timer").dueAt(Instant.now().plusSeconds(7_200)));
    try (OwnerSession other = new OwnerSession(fixture.db)) {
      other.run("begin; select from budget for update");
      var decided =
          CompletableFuture.supplyAsync(
              () -> fixture.db.submit(ingest, request("held").build()), Thread.ofPlatform()::start);
      await()
          .until(
              () ->
                  fixture.db.number(
                          """
                          select count(*) from pg_stat_activity
                          where datname = current_database() and wait_event_type = 'Lock'
                            and query_start < now() - interval '200 milliseconds'""")
                      > 0);
      fixture.db.execute(
          """
          update escapement.task set due_at = now() where due_at > now();
          select escapement.internal_send_wake_ups('tasks default')""");
      awaitDone("first", "timer");
      other.run("rollback");
      assertThat(decided.join()).containsExactly(Decision.ACCEPTED);
    }
    awaitDoneAsTimePasses(3);
  }

  @Test
  void aRefusedAdmissionIsNoFailureOfTheDispatcher() {
    Offered refused = new Offered("select 1/0; ");
    await().until(() -> wakeUps.offer(Set.of("work"), refused));
    assertThat(refused.committed).isFalse();
    assertThat(
            fixture
                .db
                .meters()
                .find("escapement.ledger.call")
                .tag("call", "internal_repeat_claim")
                .timer())
        .isNull();
  }

  @Test
  void theTaskOfAnAdmissionWhoseAnswerWasLostRunsOnce() {
    Offered lost =
        new Offered(
            """
            select set_config('escapement.admitted', '{}', true);
            select escapement.submit('/app', 'lost', 'acme', 'work', 'x');""") {
          @Override
          public void committed(List<ResultSet> results) throws SQLException {
            throw new SQLException("the connection is broken", "08006");
          }
        };
    await().until(() -> wakeUps.offer(Set.of("work"), lost));

    awaitDone("first", "lost");
    assertThat(fixture.db.number("select max(attempt) from escapement.task")).isOne();
  }

  @Test
  void aTaskOfAnotherProcessGetsATimerAndManyTasksASearch() {
    fixture.submit(1, i -> request("later").dueAt(Instant.now().plusSeconds(1_800)));
    await().until(() -> heard.stream().anyMatch(line -> line.matches("tasks .*:\\d{7}")));
    fixture.submit(300, i -> request("many-" + i));

    await().until(() -> dispatcher.stats().done() == 301);
    assertThat(heard).contains("tasks default");
  }

  @Test
  void aDroppedWakeUpCostsASecond() {
    fixture.db.execute("alter table escapement.wake_up disable trigger user");
    try {
      fixture.submit(1, i -> request("dropped"));
    } finally {
      fixture.db.execute("alter table escapement.wake_up enable trigger user");
    }
    awaitDoneAsTimePasses(2);
  }

  @Test
  void forgedWakeUpsDoNoHarm() {
    for (String line :
        List.of(
            "tasks default -1:-1:-9223372036854775808:0 1:0:9223372036854775807:0",
            "tasks default 99:0:0:0",
            "requests 9223372036854775807 default",
            "requests -1 default")) {
      fixture.db.execute("select escapement.internal_send_wake_ups('" + line + "')");
      await().until(() -> heard.contains(line));
    }
    await()
        .until(
            () -> {
              fixture.db.execute(ENQUEUE.formatted("real"));
              return dispatcher.stats().done() == 2;
            });
    assertThat(dispatcher.stats().troubles()).isEmpty();
  }

  /** Repeats each offer until the dispatcher takes it. */
  private IngestLedger ingestThatWaitsForTheDispatcher() {
    WakeUps patient = new ProcessWakeUps(fixture.db.config());
    var _ =
        patient.takeOffers(
            (kinds, admission) -> {
              await().until(() -> wakeUps.offer(kinds, admission));
              takenOffers.incrementAndGet();
              return true;
            });
    IngestLedger ingest = fixture.db.ingest();
    ingest.announceTo(patient);
    return ingest;
  }

  private void awaitDoneAsTimePasses(int tasks) {
    await()
        .until(
            () -> {
              clock.advance(Duration.ofMillis(200));
              return dispatcher.stats().done() == tasks;
            });
  }

  private void awaitDone(String... ids) {
    await()
        .untilAsserted(
            () ->
                assertThat(
                        fixture.db.column(
                            "select event_id from escapement.intent i join escapement.effect e on e.task_id = i.first_task"))
                    .containsExactlyInAnyOrder(ids));
  }
}
