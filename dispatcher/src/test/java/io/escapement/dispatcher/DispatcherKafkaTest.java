package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.micrometer.core.instrument.Timer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Slots and hints from the dispatch topic. No relay runs, so the tests send its records. */
@Tag("long")
class DispatcherKafkaTest {

  private static final List<Header> RELOAD =
      List.of(new RecordHeader("ce_type", "io.escapement.dispatch.reload".getBytes(UTF_8)));

  private final DispatcherFixture fixture;
  private final TestLedger db;
  private final IngestLedger ingest;
  private final String topic;
  private TestClock clock = TestClock.running();

  DispatcherKafkaTest(@TempDir Path directory) throws Exception {
    fixture = new DispatcherFixture(directory, 4);
    db = fixture.db;
    ingest = fixture.ingest;
    topic = fixture.config().topics().dispatch("default");
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void twoDispatchersShareTheSlotsAndAllIsDoneOnce() {
    TaskHandler handler = DispatcherFixture.handler(Task::data);
    Dispatcher one = fixture.start(fixture.config(), handler);
    Dispatcher two = fixture.start(fixture.config(), handler);
    await().until(() -> one.stats().slots() == 128 && two.stats().slots() == 128);
    fixture.submit(400, i -> request("n" + i));
    fixture.awaitState("DONE", 400);
    // On a busy machine, a dispatcher hands some tasks back unstarted. Those attempts are RELEASED.
    assertThat(db.number("select count(*) from escapement.attempt where outcome <> 'RELEASED'"))
        .isEqualTo(400);
    assertThat(one.stats().done()).isPositive();
    assertThat(two.stats().done()).isPositive();
  }

  /** Hints may have been lost with the relay's slot; nothing else brings the task in here. */
  @Test
  void aReloadRecordFromTheRelayMakesTheDispatcherAskTheLedger() {
    Dispatcher dispatcher = startWithoutSweeps();
    db.submit(ingest, request("before").build());
    await().until(() -> dispatcher.stats().slots() == 256);
    reloadUntilDone(1);
    db.submit(ingest, request("after").build());
    reloadUntilDone(2);
  }

  /** PostgreSQL streams a commit shortly before other transactions see it. */
  @Test
  void aHintThatIsFasterThanTheEndOfItsTransactionIsNotLost() throws Exception {
    clock = TestClock.manual();
    db.submit(ingest, request("loaded").build());
    Dispatcher dispatcher = startWithoutSweeps();
    await().until(() -> dispatcher.stats().slots() == 256);
    fixture.awaitState("DONE", 1);
    Timer claims = db.meters().get("escapement.ledger.call").tag("call", "internal_claim").timer();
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
        send(new ProducerRecord<>(topic, 0, null, hint.getBytes(UTF_8)));
      }
      await("a claim that finds nothing")
          .until(() -> claims.count() > claimsBefore && dispatcher.stats().timers() > timersBefore);
      connection.commit();
    }
    clock.advance(Duration.ofMillis(100));
    fixture.awaitState("DONE", 2);
  }

  /** With so many hints, a claim would name the tenant. PostgreSQL refuses a text with NUL. */
  @Test
  void hintsWithAnUnstorableTenantStopNoOtherTenant() {
    Dispatcher dispatcher = startWithoutSweeps();
    await().until(() -> dispatcher.stats().slots() == 256);
    String hint = "{\"task\":%d,\"tenant\":\"%s\",\"slot\":0,\"dueAt\":\"2026-01-01T00:00:00Z\"}";
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", TestBroker.bootstrapServers(), "linger.ms", "1000"),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      db.submit(ingest, request("valid").build());
      for (int n = 0; n < 20; n++) {
        byte[] bad = hint.formatted(1_000_000 + n, "a\\u0000b").getBytes(UTF_8);
        var _ = producer.send(new ProducerRecord<>(topic, 0, null, bad));
      }
      long task = db.number("select id from escapement.task");
      byte[] valid = hint.formatted(task, "acme").getBytes(UTF_8);
      var _ = producer.send(new ProducerRecord<>(topic, 0, null, valid));
    }
    fixture.awaitState("DONE", 1);
    assertThat(dispatcher.stats().troubles()).isEmpty();
  }

  private Dispatcher startWithoutSweeps() {
    DispatcherConfig config =
        DispatcherFixture.timed(fixture.config(), Duration.ofHours(1), Duration.ofMinutes(30));
    return fixture.start(
        config, clock, new Channels(List.of()), DispatcherFixture.handler(Task::data));
  }

  private void reloadUntilDone(long count) {
    await()
        .until(
            () -> {
              send(new ProducerRecord<>(topic, 0, null, null, new byte[0], RELOAD));
              return db.number("select count(*) from escapement.task where state = 'DONE'")
                  == count;
            });
  }

  private static void send(ProducerRecord<byte[], byte[]> record) {
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", TestBroker.bootstrapServers()),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      var _ = producer.send(record);
    }
  }
}
