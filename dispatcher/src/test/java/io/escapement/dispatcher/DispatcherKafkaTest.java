package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.operations.Attribution.because;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.dispatcher.discovery.Discovery;
import io.escapement.dispatcher.limits.LaneLimits;
import io.escapement.dispatcher.limits.Outages;
import io.escapement.ledger.CancelAnswer;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.operations.OperatorLedger.Scope;
import io.micrometer.core.instrument.Timer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** No relay runs here, so there are no hints: what is new is found by the sweep. */
@Order(1)
@Execution(ExecutionMode.CONCURRENT)
class DispatcherKafkaTest {

  private static final AtomicInteger PREFIX = new AtomicInteger();

  private static Admin admin;

  private final List<Dispatcher> running = new ArrayList<>();
  private TestClock clock = TestClock.running();
  private TopicNames topics;
  private TestLedger db;
  private IngestLedger ingest;
  private TestOperator operator;

  @BeforeAll
  static void connect() {
    admin = Admin.create(Map.<String, Object>copyOf(kafkaProperties()));
  }

  @AfterAll
  static void disconnect() {
    admin.close();
  }

  @BeforeEach
  void open() throws Exception {
    topics = new TopicNames("t" + PREFIX.incrementAndGet());
    admin.createTopics(List.of(new NewTopic(topics.dispatch("default"), 4, (short) 1))).all().get();
    db = TestLedger.reused();
    ingest = db.ingest();
    operator = db.operator();
  }

  @AfterEach
  void close() {
    running.forEach(Dispatcher::close);
    assertThat(operator.audit()).isEmpty();
    db.drop();
  }

  @Test
  void dueTasksAreDoneOnceEachWithTheirEffect() {
    Submission.Request[] many = new Submission.Request[500];
    for (int i = 0; i < many.length; i++) {
      many[i] = request("n" + i).tenant("tenant" + i % 5).value("v" + i).build();
    }
    assertThat(db.submit(ingest, many)).containsOnly(Decision.ACCEPTED);
    start(effect("work", Task::data));
    awaitStates("DONE", 500);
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
    awaitStates("DONE", 1);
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
    awaitStates("DONE", 1);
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
    awaitStates("DONE", 1);
    assertThat(db.column("select tenant from escapement.task where state = 'SCHEDULED'"))
        .containsExactly("acme");
    operator.resume(Scope.TENANT, "acme", because("test"));
    awaitStates("DONE", 2);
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
    awaitStates("DONE", 1);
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
    awaitStates("DONE", 1);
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
    awaitStates("DONE", 1);
    awaitStates("FAILED", 1);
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
    awaitStates("DONE", 1);
    assertThat(db.column("select id from public.booking")).containsExactly("a/2");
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
    awaitStates("DONE", 1);
    assertThat(db.column("select id from public.booking")).containsExactly("a/2");
  }

  @Test
  void aKindWithoutHandlerIsNeitherClaimedNorFailedUntilSomebodyHasOne() {
    operator.defineKind(KindDefinition.local("unknown"), "test");
    db.submit(ingest, request("a").kind("unknown").build(), request("b").build());
    start(effect("work", task -> new byte[0]));
    awaitStates("DONE", 1);
    assertThat(db.column("select attempt from escapement.task where kind = 'unknown'"))
        .containsExactly("0");
    start(effect("unknown", task -> new byte[0]), effect("work", task -> new byte[0]));
    awaitStates("DONE", 2);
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
    awaitStates("CANCELLED", 1);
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
    awaitStates("DONE", 1);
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
    submitMany("quick", 300);
    awaitStates("DONE", 300);
    submitMany("slow", 40);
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
    running.remove(dispatcher);
    start(effect("work", task -> new byte[0]));
    awaitStates("DONE", 340);
  }

  @Test
  void twoDispatchersShareTheSlotsAndAllIsDoneOnce() {
    TaskHandler handler = effect("work", task -> new byte[0]);
    Dispatcher one = start(handler);
    Dispatcher two = start(handler);
    await().until(() -> one.stats().slots() == 128 && two.stats().slots() == 128);
    submitMany("n", 400);
    awaitStates("DONE", 400);
    assertThat(db.number("select count(*) from escapement.attempt")).isEqualTo(400);
    assertThat(one.stats().done()).isPositive();
    assertThat(two.stats().done()).isPositive();
  }

  @Test
  void moreThanFitsIntoMemoryIsFetchedAsRoomAppears() {
    Submission.Request[] many = new Submission.Request[2_000];
    for (int i = 0; i < many.length; i++) {
      many[i] = request("n" + i).tenant("tenant" + i % 3).build();
    }
    db.submit(ingest, many);
    start(config -> withKnownLimit(config, 300), effect("work", task -> new byte[0]));
    awaitStates("DONE", 2_000);
  }

  /** Hints may have been lost with the relay's slot; nothing else brings the task in here. */
  @Test
  void aReloadRecordFromTheRelayMakesTheDispatcherAskTheLedger() {
    start(c -> withSweep(c, Duration.ofMinutes(30)), effect("work", task -> new byte[0]));
    db.submit(ingest, request("before").build());
    await().until(() -> running.get(0).stats().slots() == 256);
    awaitStates(
        "DONE",
        1,
        () ->
            send(
                new ProducerRecord<>(
                    topics.dispatch("default"), 0, null, null, new byte[0], RELOAD)));
    db.submit(ingest, request("after").build());
    awaitStates(
        "DONE",
        2,
        () ->
            send(
                new ProducerRecord<>(
                    topics.dispatch("default"), 0, null, null, new byte[0], RELOAD)));
  }

  /** PostgreSQL streams a commit shortly before other transactions see it. */
  @Test
  void aHintThatIsFasterThanTheEndOfItsTransactionIsNotLost() throws Exception {
    clock = TestClock.manual();
    db.submit(ingest, request("loaded").build());
    Dispatcher dispatcher =
        start(c -> withSweep(c, Duration.ofMinutes(30)), effect("work", task -> new byte[0]));
    await().until(() -> dispatcher.stats().slots() == 256);
    awaitStates("DONE", 1);
    Timer claims =
        db.meters().get("escapement.ledger.call").tag("call", "internal_claim_next").timer();
    long claimsBefore = claims.count();
    int timersBefore = dispatcher.stats().timers();
    try (Connection connection = db.connection();
        Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      statement.execute("select escapement.submit('/test', 'early', 'acme', 'work', '{}')");
      try (ResultSet task =
          statement.executeQuery(
              "select id, slot from escapement.task where state = 'SCHEDULED'")) {
        assertThat(task.next()).isTrue();
        String hint =
            "{\"task\":%d,\"tenant\":\"acme\",\"slot\":%d,\"dueAt\":\"2026-01-01T00:00:00Z\"}"
                .formatted(task.getLong(1), task.getInt(2));
        send(new ProducerRecord<>(topics.dispatch("default"), 0, null, hint.getBytes(UTF_8)));
      }
      await("a claim that finds nothing")
          .until(() -> claims.count() > claimsBefore && dispatcher.stats().timers() > timersBefore);
      connection.commit();
    }
    clock.advance(Duration.ofMillis(100));
    awaitStates("DONE", 2);
  }

  /** With so many hints, a claim would name the tenant. PostgreSQL refuses a text with NUL. */
  @Test
  void hintsWithAnUnstorableTenantStopNoOtherTenant() {
    Dispatcher dispatcher =
        start(c -> withSweep(c, Duration.ofMinutes(30)), effect("work", task -> new byte[0]));
    await().until(() -> dispatcher.stats().slots() == 256);
    String topic = topics.dispatch("default");
    String hint = "{\"task\":%d,\"tenant\":\"%s\",\"slot\":0,\"dueAt\":\"2026-01-01T00:00:00Z\"}";
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", TestBroker.bootstrapServers(), "linger.ms", "1000"),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      db.submit(ingest, request("valid").build());
      for (int n = 0; n < 20; n++) {
        byte[] bad = hint.formatted(1_000_000 + n, "a\\u0000b").getBytes(UTF_8);
        var unused = producer.send(new ProducerRecord<>(topic, 0, null, bad));
      }
      long task = db.number("select id from escapement.task");
      byte[] valid = hint.formatted(task, "acme").getBytes(UTF_8);
      var unused = producer.send(new ProducerRecord<>(topic, 0, null, valid));
    }
    awaitStates("DONE", 1);
    assertThat(dispatcher.stats().troubles()).isEmpty();
  }

  private static final List<Header> RELOAD =
      List.of(new RecordHeader("ce_type", "io.escapement.dispatch.reload".getBytes(UTF_8)));

  private static void send(ProducerRecord<byte[], byte[]> record) {
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            Map.copyOf(kafkaProperties()), new ByteArraySerializer(), new ByteArraySerializer())) {
      var unused = producer.send(record);
    }
  }

  private static DispatcherConfig withSweep(DispatcherConfig c, Duration sweep) {
    return DispatcherFixture.timed(c, sweep.multipliedBy(2), sweep);
  }

  private void submitMany(String prefix, int count) {
    Submission.Request[] many = new Submission.Request[count];
    for (int i = 0; i < many.length; i++) {
      many[i] = request(prefix + i).build();
    }
    db.submit(ingest, many);
  }

  private void awaitStates(String state, long count, Runnable meanwhile) {
    await()
        .until(
            () -> {
              meanwhile.run();
              return db.number("select count(*) from escapement.task where state = '" + state + "'")
                  == count;
            });
  }

  /** The work of a test's handler. */
  @FunctionalInterface
  private interface Work {
    byte @Nullable [] effect(Task task) throws Exception;
  }

  private static TaskHandler effect(String kind, Work work) {
    return new EffectHandler() {
      @Override
      public String kind() {
        return kind;
      }

      @Override
      public HandlerResult handle(Task task) throws Exception {
        return HandlerResult.done(work.effect(task));
      }
    };
  }

  private Dispatcher start(TaskHandler... handlers) {
    return start(config -> config, handlers);
  }

  private Dispatcher start(
      java.util.function.UnaryOperator<DispatcherConfig> change, TaskHandler... handlers) {
    Dispatcher dispatcher =
        Dispatcher.start(
            change.apply(config()),
            new Handlers(List.of(handlers)),
            new Channels(List.of()),
            db.meters(),
            clock);
    running.add(dispatcher);
    return dispatcher;
  }

  private DispatcherConfig config() {
    return new DispatcherConfig(
        db.config().withPoolSize(20),
        kafkaProperties(),
        topics,
        List.of("default"),
        64,
        16,
        50_000,
        Duration.ofSeconds(10),
        Duration.ofMillis(200),
        100,
        100,
        Duration.ofSeconds(30),
        new Discovery.Wheel(),
        LaneLimits.NONE,
        Outages.DEFAULT);
  }

  private static DispatcherConfig withKnownLimit(DispatcherConfig c, int limit) {
    return DispatcherFixture.with(c, Map.of("knownLimit", limit));
  }

  private static Map<String, String> kafkaProperties() {
    return Map.of(
        "bootstrap.servers", TestBroker.bootstrapServers(), "heartbeat.interval.ms", "400");
  }

  private void quickBackoff() {
    operator.defineKind(
        KindDefinition.local("work").withBackoff(Duration.ofMillis(20), Duration.ofMillis(50), 0),
        "test");
  }

  private void awaitStates(String state, long count) {
    await()
        .until(
            () ->
                db.number("select count(*) from escapement.task where state = '" + state + "'")
                    == count);
  }
}
