package io.escapement.e2e;

import static io.escapement.e2e.StepHandler.ORDERED;
import static io.escapement.e2e.StepHandler.UNORDERED;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.api.TaskHandler;
import io.escapement.assembly.Assembly;
import io.escapement.client.CancelResult;
import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.client.RescheduleResult;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.AwaitDefaults;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tasks of a key run one at a time and in order, through retries, kills and every way in. */
@Tag("long")
@Order(5)
class KeyOrderCrashTest {

  private static final int STEPS = 20;
  private static final List<String> KINDS = List.of(ORDERED, UNORDERED);
  private static final List<String> KEYS =
      List.of("producer0", "producer1", "client0", "client1", "enqueue0", "enqueue1");

  /** The application name of all parts but the relay. */
  private static final String OTHER_PARTS = "other-parts";

  private static final String SESSIONS =
      "select count(*) from pg_stat_activity where datname = current_database() and application_name = '%s'"
          .formatted(OTHER_PARTS);

  /** Steps that were written before an earlier one, or twice. */
  private static final String OUT_OF_ORDER =
      """
      select count(*) from (
        select number, row_number() over (partition by key order by written) as ordinal
        from step where kind = '%s') s
      where number <> ordinal""";

  /** Attempts that began before all attempts of the step before had ended. */
  private static final String OVERLAPS =
      """
      select count(*) from step s
        join step n on (n.kind, n.key, n.number) = (s.kind, s.key, s.number + 1)
        join escapement.attempt a on a.task_id = s.task
        join escapement.attempt b on b.task_id = n.task
      where s.kind = '%s' and b.claimed_at < a.finished_at""";

  @TempDir private static Path scratch;
  private static final List<AutoCloseable> STARTED = new ArrayList<>();
  private static TestServers servers;
  private static Pipeline pipeline;

  @BeforeAll
  static void startServersAndRelay() throws Exception {
    servers = TestServers.start();
    STARTED.add(servers);
    pipeline = Pipeline.create(servers, "keys", scratch);
    STARTED.add(pipeline);
    Path handlers = scratch.resolve("handlers");
    Files.write(
        Files.createDirectories(handlers.resolve("META-INF/services"))
            .resolve(TaskHandler.class.getName()),
        List.of(StepHandler.class.getName(), StepHandler.Unordered.class.getName()));
    pipeline
        .distribution()
        .with(
            "ESCAPEMENT_CLASSPATH",
            handlers + ":" + Path.of("target/test-classes").toAbsolutePath());
    pipeline.execute(
        """
        create table step (written bigint generated always as identity, kind text, key text,
          number int, task bigint);
        grant insert on step to public;
        select escapement.define_kind(k, p_lease => '5 minutes', p_timeout => '5 minutes',
          p_backoff_base => '100 ms', p_backoff_cap => '100 ms') from unnest('{%1$s,%2$s}'::text[]) k;
        select escapement.set_key_mode('%1$s', 'ORDERED')"""
            .formatted(ORDERED, UNORDERED));
    pipeline.startInThisJvm(Assembly::startRelay);
    String url = pipeline.ledgerUrl();
    pipeline
        .distribution()
        .with(
            "ESCAPEMENT_LEDGER_URL",
            url + (url.contains("?") ? "&" : "?") + "ApplicationName=" + OTHER_PARTS);
  }

  @AfterAll
  static void stopEverything() throws Exception {
    CloseAll.of(STARTED.reversed().toArray(AutoCloseable[]::new));
  }

  @Test
  void effectsAreInOrderAndAttemptsNeverOverlap() throws Exception {
    try (EscapementClient client = EscapementClient.create(clientConfig());
        KafkaProducer<String, String> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", servers.bootstrapServers()),
                new StringSerializer(),
                new StringSerializer())) {
      try (PartProcess ingest = pipeline.ingest();
          PartProcess dispatcher = pipeline.dispatcher()) {
        send(client, producer, 1, STEPS / 2);
        pipeline.awaitNumber(
            "select count(*) from escapement.requests where state = 'CLAIMED' and event_id = '%s'"
                .formatted(StepHandler.HANGS),
            1);
        assertThat(pipeline.number(SESSIONS)).isPositive();
        send(client, producer, STEPS / 2 + 1, STEPS);
        ingest.kill();
        dispatcher.kill();
      }
      expireLeasesOfKilledParts();
      pipeline.startInThisJvm(Assembly::startIngest);
      pipeline.startInThisJvm(
          assembly ->
              assembly.startDispatcher(
                  List.of(new StepHandler(), new StepHandler.Unordered()), List.of()));
      pipeline.awaitNumber("select count(*) from step", (long) KINDS.size() * KEYS.size() * STEPS);
      commandsAndReplaysFindTheirRequests(client);
      pipeline.stopInThisJvm();
    }
    assertThat(
            pipeline.number(
                "select count(*) from escapement.attempt where outcome = 'LEASE_EXPIRED'"))
        .isPositive();
    assertThat(pipeline.number(OUT_OF_ORDER.formatted(ORDERED))).isZero();
    assertThat(pipeline.number(OVERLAPS.formatted(ORDERED))).isZero();
    assertThat(pipeline.number(OUT_OF_ORDER.formatted(UNORDERED))).as("the control").isPositive();
    assertThat(pipeline.number(OVERLAPS.formatted(UNORDERED))).as("the control").isPositive();
    pipeline.assertAuditFindsNothing();
  }

  /** A claim can commit after its process has died, so this waits until the sessions have ended. */
  private static void expireLeasesOfKilledParts() throws Exception {
    pipeline.awaitNumber(SESSIONS, 0);
    pipeline.execute(
        "update escapement.task set lease_until = clock_timestamp() where state = 'CLAIMED'");
  }

  private static void commandsAndReplaysFindTheirRequests(EscapementClient client)
      throws Exception {
    Request request = Request.of(ORDERED).source("/later").key("later").in(Duration.ofDays(1));
    Instant due = Instant.now().plus(Duration.ofDays(2));
    var _ = client.submit(request.id("1"));
    var moved = client.reschedule(request.id("1"), due);
    var cancelled = client.cancel("/later", "1");
    assertThat(moved.join()).isInstanceOf(RescheduleResult.Rescheduled.class);
    assertThat(cancelled.join()).isInstanceOf(CancelResult.Cancelled.class);

    assertThat(client.submit(request.id("2")).join()).isInstanceOf(Receipt.Accepted.class);
    Request withoutRecordKey = Request.of(ORDERED).source("/later").id("2").subject("later");
    assertThat(client.submit(withoutRecordKey).join()).isInstanceOf(Receipt.Replay.class);
    assertThat(client.cancel("/later", "2").join()).isInstanceOf(CancelResult.Cancelled.class);
  }

  private static void send(
      EscapementClient client, KafkaProducer<String, String> producer, int first, int last)
      throws Exception {
    StringBuilder enqueues = new StringBuilder();
    for (int number = first; number <= last; number++) {
      for (String kind : KINDS) {
        for (String key : KEYS) {
          String id = kind + "/" + key + "/" + number;
          if (key.startsWith("producer")) {
            String event = Event.of(id, "north", kind).about(key).with("\"data\":" + number).json();
            var _ = producer.send(new ProducerRecord<>(pipeline.topics().requests(), key, event));
          } else if (key.startsWith("client")) {
            var _ = client.submit(Request.of(kind).id(id).key(key).data("" + number));
          } else {
            enqueues.append(
                "select escapement.enqueue('/sql', '%s', '%s', '%d', 'north', p_subject => '%s');"
                    .formatted(id, kind, number, key));
          }
        }
      }
    }
    pipeline.execute(enqueues.toString());
  }

  private static ClientConfig clientConfig() {
    return ClientConfig.of(servers.bootstrapServers())
        .withPrefix(pipeline.topics().prefix())
        .withDeadline(AwaitDefaults.TIMEOUT);
  }
}
