package io.escapement.dispatcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.dispatcher.kafka.UserTopics;
import io.escapement.event.RecordJson;
import io.escapement.ledger.Requests;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class PublishKafkaTest {
  private DispatcherFixture f;
  private Dispatcher dispatcher;
  private UserTopics topics;

  @BeforeEach
  void defineTheChannelWhileADispatcherRuns(@TempDir Path directory) throws Exception {
    f = new DispatcherFixture(directory, 1);
    dispatcher = f.start(f.config());
    topics = new UserTopics(f.db, f.config().topics());
  }

  @AfterEach
  void stop() {
    f.close();
    topics.close();
  }

  @Test
  void keysValuesAndHeadersArriveByteForByte() {
    String topic = topics.create("a", 3, Map.of());
    byte[] avro = {0, 0, 0, 0, 7, -1, -2};
    byte[] text = "{\"a\": \"Zoë \\ 😀\"}\n".getBytes(UTF_8);
    List<RecordJson.Field> headers =
        List.of(
            new RecordJson.Field("b", avro),
            new RecordJson.Field("ce_id", text),
            new RecordJson.Field("b", null),
            new RecordJson.Field("\0", new byte[0]));
    List<RecordJson> records =
        List.of(
            new RecordJson(topic, 2, null, new byte[0], headers),
            new RecordJson(topic, 1, new byte[0], null, List.of()),
            new RecordJson(topic, 0, text, avro, List.of()));
    records.forEach(record -> topics.submit("r" + record.partition(), record, 0));
    topics.submit(
        "by key",
        new RecordJson(
            topic, null, avro, text, List.of(new RecordJson.Field("escapement-id", text))),
        0);
    f.awaitState("DONE", 4);

    List<RecordJson> arrived = new ArrayList<>();
    for (ConsumerRecord<byte[], byte[]> one : topics.read(topic)) {
      List<RecordJson.Field> fields = new ArrayList<>();
      one.headers()
          .forEach(header -> fields.add(new RecordJson.Field(header.key(), header.value())));
      assertThat(fields.removeLast().name()).isEqualTo("escapement-id");
      arrived.add(new RecordJson(topic, one.partition(), one.key(), one.value(), fields));
    }
    List<RecordJson> expected = new ArrayList<>(records);
    expected.add(
        new RecordJson(topic, Utils.toPositive(Utils.murmur2(avro)) % 3, avro, text, List.of()));
    assertThat(arrived)
        .usingRecursiveFieldByFieldElementComparator()
        .containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void aShutdownDuringABacklogLosesAndDoublesNothing() {
    String topic = topics.create("a", 1, Map.of());
    dispatcher.close();
    List<String> values = IntStream.range(0, 600).mapToObj(String::valueOf).toList();
    f.submit(
        values.size(),
        i ->
            Requests.request("r" + i)
                .kind("kafka")
                .value("{\"topic\": \"%s\", \"value\": \"%d\"}".formatted(topic, i)));
    String count = "select count(*) from escapement.task where ";
    for (String progress : List.of("attempt > 0", "state = 'DONE'")) {
      Dispatcher stopped = f.start(DispatcherFixture.draining(f.config(), Duration.ofMillis(1)));
      await().pollInterval(Duration.ofMillis(5)).until(() -> f.db.number(count + progress) > 0);
      stopped.close();
      assertThat(f.db.number(count + "state = 'CLAIMED'")).as("left to their leases").isZero();
    }
    f.start(f.config());
    f.awaitState("DONE", values.size());
    assertThat(topics.values(topic)).containsExactlyInAnyOrderElementsOf(values);
  }

  @Test
  void whatKafkaRefusesHoldsUpNothingElseAndStatusNamesIt() {
    String small = topics.create("small", 1, Map.of("max.message.bytes", "2000"));
    String compacted = topics.create("compacted", 1, Map.of("cleanup.policy", "compact"));
    String missing = topics.name("missing");
    String commands = f.config().topics().commands();
    byte[] key = {'k'};
    f.db.execute("select escapement.pause('channel', 'kafka')");
    List<String> good = IntStream.range(0, 40).mapToObj(i -> "good" + i).toList();
    for (String id : good) {
      topics.submit(missing, "k", "later " + id, 0);
      topics.submit(small, "k", id, 0);
      if (id.equals("good5")) {
        topics.submit("large", new RecordJson(small, null, key, new byte[5000], List.of()), 0);
        // Only the broker notices this one.
        topics.submit("barely", new RecordJson(small, null, key, new byte[1940], List.of()), 0);
        topics.submit("partition", new RecordJson(small, 1, key, key, List.of()), 0);
        topics.submit(compacted, null, "no key", 0);
        topics.submit(commands, null, "own", 0);
      }
    }
    f.db.execute("select escapement.resume('channel', 'kafka')");
    f.awaitState("DONE", 40);
    f.awaitState("FAILED", 5);
    assertThat(topics.values(small)).isEqualTo(good);
    awaitNotPublished(small, compacted, missing, commands);

    topics.create("missing", 1, Map.of());
    f.awaitState("DONE", 80);
    assertThat(topics.values(missing)).isEqualTo(good.stream().map("later "::concat).toList());
  }

  @Test
  void aMissingTopicCostsNoAttemptsOnceItIsKnownAndItsRecordsThenArriveInOrder() {
    String missing = topics.name("typo");
    String healthy = topics.create("healthy", 1, Map.of());
    topics.submit(missing, "k", "first", 0);
    await().until(() -> f.db.number("select count(*) from escapement.deferred") == 1);
    long attempts = f.db.number("select count(*) from escapement.attempt");
    List<String> values = IntStream.range(0, 1_500).mapToObj(String::valueOf).toList();

    f.submit(
        values.size(),
        i ->
            Requests.request("r" + i)
                .kind("kafka")
                .value(
                    "{\"topic\": \"%s\", \"key\": \"k\", \"value\": \"%d\"}"
                        .formatted(missing, i)));
    topics.submit(healthy, "k", "healthy", 0);

    f.awaitState("DONE", 1);
    await().until(() -> f.db.number("select count(*) from escapement.deferred") == 1_501);
    assertThat(f.db.number("select count(*) from escapement.attempt")).isEqualTo(attempts + 1);

    // Another dispatcher finds the topic in the ledger, and reports it until it exists.
    dispatcher.close();
    f.start(f.config());
    String reports = "select count(*) from escapement.processes where troubles::text ~ 'typo'";
    await().until(() -> f.db.number(reports) == 1);
    topics.create("typo", 1, Map.of());
    f.awaitState("DONE", 1_502);
    assertThat(topics.values(missing)).startsWith("first").endsWith(values.toArray(String[]::new));
    awaitNotPublished();
  }

  /** Some problems come from the dispatchers' reports, which can be ten seconds old. */
  private void awaitNotPublished(String... subjects) {
    String shown = "select subject from escapement.problems() where problem = 'NOT_PUBLISHED'";
    await().untilAsserted(() -> assertThat(f.db.column(shown)).containsExactlyInAnyOrder(subjects));
  }
}
