package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.KindDefinition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Processes of a release and of this version share a ledger under load, and lose nothing. */
@Tag("long")
@Order(1)
class RollingUpgradeCrashTest {

  private static final String KIND = "demo.invoice.issue";
  private static final int RECORDS = 20;

  /** The oldest first. */
  private final Deque<PartProcess> running = new ArrayDeque<>();

  @AfterEach
  void killProcesses() {
    running.forEach(PartProcess::close);
  }

  /**
   * The releases that can be upgraded while their parts run, the newest first. Only {@code -Pchaos}
   * runs the older ones.
   */
  static Stream<String> releases() {
    Stream<String> all =
        Stream.of(
            "bfd73d4ee84e33686dd382609d494f5b3fd2dd2d",
            "c457f33f27a8e4f02be98cdf557663b85db9416f",
            "6ea69604d569a5062bf757c25bac51d41094ef77");
    return Boolean.getBoolean("chaos") ? all : all.limit(1);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void oldAndNewProcessesWorkSideBySide(String commit, @TempDir Path scratch) throws Exception {
    Path oldHome = ReleasedDistribution.slim(commit);
    AtomicBoolean sending = new AtomicBoolean(true);
    try (TestServers servers = TestServers.start();
        Pipeline pipeline = Pipeline.create(servers, "upgrade", servers.slim(scratch).at(oldHome));
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      pipeline.operate(ledger -> ledger.defineKind(KindDefinition.local(KIND), "test"));
      running.add(pipeline.dispatcher());
      running.add(pipeline.relay());
      running.add(pipeline.ingest());
      Event stored =
          Event.of("stored", "north", KIND).with("\"delayms\":3600000,\"data\":[12500000.50]");
      assertThat(pipeline.awaitDecisions(pipeline.send(stored))).containsExactly("accepted");
      Future<Integer> load = threads.submit(() -> send(pipeline, sending));
      Distribution current = pipeline.distribution().at(Distribution.slim(scratch).home());
      try {
        awaitWorkOf(pipeline, running.getFirst());
        String token = fetchAsAWorker(pipeline);
        Distribution.Result migrated = current.call("migrate");
        assertThat(migrated.exit()).as(migrated.err()).isZero();
        finishAsAWorker(pipeline, token.isEmpty() ? fetchAsAWorker(pipeline) : token);
        assertThatAMarkIsNotRepeated(pipeline);
        awaitWorkOf(pipeline, running.getFirst());
        running.add(PartProcess.start(current, "server runs", "server", "--without=views,console"));
        publishRecords(pipeline);
        awaitWorkOf(pipeline, running.getLast());
        awaitWorkOf(pipeline, running.getFirst());

        running.removeFirst().kill();
        while (running.size() > 1) {
          stopOldest(pipeline);
        }
      } finally {
        sending.set(false);
      }
      Event retry = Event.of("stored", "north", KIND).with("\"data\" : [12500000.50]");
      assertThat(pipeline.awaitDecisions(pipeline.send(retry))).containsExactly("replay");
      assertEachWasDoneOnce(pipeline, load.get() + 2);
      assertThat(current.call("audit").out()).isEqualTo("audit: nothing found\n");
      assertThat(running.getFirst().stop().exit()).isZero();
    }
  }

  /**
   * A new dispatcher has died after its handler's commit. Only old processes run, and their relay
   * sends the outcome.
   */
  private static void assertThatAMarkIsNotRepeated(Pipeline pipeline) throws Exception {
    pipeline.text("select escapement.define_kind('%s', p_publish_result => true)".formatted(KIND));
    pipeline.text(
        """
        select escapement.internal_mark_one((c.leased).task_id, 1, null, '[1]', now(), null)
        from escapement.submit('/e2e', 'marked', 'north', '%s', '{}') s,
          escapement.internal_claim('dead' || s.decision, 'dead', 'default', null, null, '{}', '(1,,,,,,,)', null, true) c
        where (c.leased).task_id is not null
        """
            .formatted(KIND));
    pipeline.text(
        "update escapement.task set lease_until = now() where lease_owner like 'dead%' returning id");
    pipeline.awaitNumber(
        "select count(*) from escapement.attempt where worker like 'dead%' and outcome = 'COMPLETED'",
        1);
    await().until(() -> pipeline.changes(Event.of("marked", "north", KIND)).contains("done"));
  }

  /** Returns the token; empty before 0.4.0. */
  private static String fetchAsAWorker(Pipeline pipeline) throws Exception {
    if (pipeline.number("select count(to_regproc('escapement.worker_fetch'))") == 0) {
      return "";
    }
    pipeline.execute(
        """
        select escapement.define_kind('in.sql', p_lease => '1 hour', p_timeout => '1 hour');
        select escapement.submit('/e2e', 'fetched', 'north', 'in.sql', '{}')""");
    return pipeline.text(
        "select token from escapement.worker_fetch('w', 'default', 1, '{in.sql}')");
  }

  private static void finishAsAWorker(Pipeline pipeline, String token) throws Exception {
    assertThat(
            pipeline.text("select state from escapement.worker_heartbeat('%s')".formatted(token)))
        .isEqualTo("RUNNING");
    pipeline.execute("select escapement.worker_finish('%s', '42')".formatted(token));
  }

  /** A dispatcher from before 0.4.0 must leave them to the new one. */
  private static void publishRecords(Pipeline pipeline) throws Exception {
    pipeline.execute(
        """
        select escapement.define_kafka_channel('kafka', '{%s}');
        select escapement.publish('/e2e', 'record-' || n, '%1$s', 'v', n::text) from generate_series(1, %d) n"""
            .formatted(pipeline.createUserTopic("records"), RECORDS));
    pipeline.awaitNumber(
        "select count(*) from escapement.task where kind = 'kafka' and state = 'DONE'", RECORDS);
  }

  private void stopOldest(Pipeline pipeline) throws Exception {
    assertThat(running.getFirst().stop().exit()).isZero();
    running.removeFirst();
    awaitWorkOf(pipeline, running.getLast());
  }

  private static void assertEachWasDoneOnce(Pipeline pipeline, int sent) throws Exception {
    pipeline.awaitNumber(
        "select count(*) from escapement.task where state = 'DONE'", sent + RECORDS);
    assertThat(
            pipeline.number("select count(*) from escapement.attempt where outcome = 'ACCEPTED'"))
        .isEqualTo(RECORDS);
    assertThat(pipeline.number("select count(*) from escapement.effect")).isEqualTo(sent);
    await()
        .until(
            () ->
                pipeline.read(pipeline.topics().outcomes()).stream()
                        .map(outcome -> outcome.path("id").asText())
                        .distinct()
                        .count()
                    == sent + RECORDS);
  }

  /** Asks for up to 40 tasks per second, half of them in SQL; returns how many. */
  private static int send(Pipeline pipeline, AtomicBoolean sending) throws Exception {
    int sent = 0;
    while (sending.get()) {
      pipeline.send(
          IntStream.range(sent, sent + 5)
              .mapToObj(n -> Event.of("n-" + n, "north", KIND))
              .toList());
      String enqueue =
          "select escapement.enqueue('/e2e', 'n-' || n, '%s', '{}', 'north')".formatted(KIND)
              + " from generate_series(%d, %d) n".formatted(sent + 5, sent + 9);
      // A call fails if its function is replaced at that moment. Applications try again.
      await()
          .pollDelay(Duration.ofMillis(250))
          .ignoreExceptions()
          .until(
              () -> {
                pipeline.text(enqueue);
                return true;
              });
      sent += 10;
    }
    return sent;
  }

  /**
   * Waits until this dispatcher has completed tasks, and every partition of requests has a receipt
   * more.
   */
  private static void awaitWorkOf(Pipeline pipeline, PartProcess dispatcher) throws Exception {
    String completed =
        "select count(*) from escapement.attempt where outcome = 'COMPLETED' and worker like '%d@%%'"
            .formatted(dispatcher.pid());
    long before = pipeline.number(completed);
    // These become no tasks. Their ids spread them over the partitions.
    List<Event> probes =
        IntStream.range(0, 20).mapToObj(n -> Event.of("probe-" + n, "north", "undefined")).toList();
    assertThat(pipeline.awaitDecisions(pipeline.send(probes))).containsOnly("invalid");
    await(completed).until(() -> pipeline.number(completed) >= before + 20);
  }
}
