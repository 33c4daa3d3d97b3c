package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.config.Key;
import io.escapement.e2e.Distribution.Result;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** The topics of an installation whose ledger is full, replaced, or lacks some of them. */
@Tag("long")
class RecordTopicsEndToEndTest {

  private TestServers servers;
  private Pipeline pipeline;

  @BeforeEach
  void install(@TempDir Path scratch, TestInfo test) throws Exception {
    servers = TestServers.start();
    pipeline =
        Pipeline.createWithoutProcesses(servers, "rt" + test.getDisplayName().length(), scratch);
    pipeline.execute(
        "select escapement.define_kafka_channel('kafka', '{%s.user.*}')"
            .formatted(pipeline.topics().prefix()));
  }

  @AfterEach
  void close() throws Exception {
    CloseAll.of(pipeline, servers);
  }

  @Test
  void bothTopicsWaitWhileTheLedgerIsFullAndACancellationBehindThemMakesRoom() throws Exception {
    String topic = pipeline.createUserTopic("full");
    String later = pipeline.topics().later();
    String delayed = pipeline.topics().delayed();
    pipeline.execute("select escapement.set_limits(p_max_tasks => 1)");
    pipeline.startInThisJvm(Assembly::startRelay);
    pipeline.startInThisJvm(Assembly::startDispatcher);
    pipeline.startInThisJvm(Assembly::startIngest);
    send(delayed, "timer", "timer", topic, "1h");
    pipeline.awaitNumber("select count(*) from escapement.task", 1);

    for (int i = 0; i < 3; i++) {
      send(later, "k", "later", topic, "50");
      send(delayed, "k" + i, "delayed", topic, "50");
    }
    pipeline.awaitNumber(
        "select count(*) from escapement.problems() where problem = 'PARTITION_HELD'", 2);
    send(delayed, "timer", null, topic, "0");

    pipeline.awaitNumber("select count(*) from escapement.task where state = 'DONE'", 6);
    assertThat(pipeline.records(pipeline.topics().deadLetters())).isEmpty();
    pipeline.assertAuditFindsNothing();
  }

  @Test
  void aTopicThatIsNamedAsHeldWaitsForATenant() throws Exception {
    String topic = pipeline.createUserTopic("held");
    String delayed = pipeline.topics().delayed();
    pipeline.execute("select escapement.set_tenant('default', 1)");
    pipeline.startInThisJvm(
        one -> new Assembly(one.config().with(Key.INGEST_HOLD_TOPICS, delayed)).startIngest());

    send(delayed, "a", "fits", topic, "0");
    send(delayed, "b", "waits", topic, "0");

    pipeline.awaitNumber(
        "select count(*) from escapement.ingest_positions where held_for = 'tenant_full'", 1);
    assertThat(call("doctor", "--part", "ingest", "--ingest-hold-topics=other").out())
        .contains("not a requests topic");
  }

  @Test
  void doctorMissesNoTopicOfAKafkaChannel() throws Exception {
    List<String> topics =
        List.of(
            pipeline.topics().later(), pipeline.topics().delayed(), pipeline.topics().published());
    pipeline.deleteTopics(topics);

    Result ingest = call("doctor", "--part", "ingest");
    Result dispatch = call("doctor", "--part", "dispatch");

    assertThat(topics)
        .allMatch(
            topic ->
                (ingest.out() + dispatch.out())
                    .contains("error  topic " + topic + ": it does not exist"));
    assertThat(List.of(ingest.exit(), dispatch.exit())).containsOnly(1);
  }

  @Test
  void anotherLedgerIsRefusedUntilItTakesTheTopicsOver() throws Exception {
    pipeline.startInThisJvm(Assembly::startRelay);
    pipeline.startInThisJvm(Assembly::startIngest);
    send(pipeline.topics().later(), "k", "v", pipeline.createUserTopic("first"), "1h");
    await().until(() -> !pipeline.read(pipeline.topics().receipts()).isEmpty());
    pipeline.stopInThisJvm();
    String first = pipeline.text("select id from escapement.ledger");
    String claim = pipeline.topics().owner() + "1-" + first;

    pipeline.deleteTopics(List.of(claim));
    assertThat(call("migrate").exit()).as("an existing installation claims its topics").isZero();

    String second = UUID.randomUUID().toString();
    pipeline.execute("update escapement.ledger set id = '" + second + "'");
    Result refused = call("migrate");
    assertThat(refused.exit()).isOne();
    assertThat(refused.err().lines())
        .singleElement()
        .asString()
        .contains(first, "another topics.prefix", "--take-over-topics");
    assertThat(call("doctor").out()).contains("error  topics.prefix", first);
    assertThatThrownBy(() -> pipeline.startInThisJvm(Assembly::startIngest))
        .hasMessageContaining(first);

    pipeline.deleteTopics(List.of(claim));
    pipeline.execute(
        "delete from escapement.ingest_position; alter sequence escapement.task_id restart");
    assertThat(call("migrate").err())
        .as("a new ledger, before the first has claimed them")
        .contains("has written receipts");

    assertThat(call("migrate", "--take-over-topics").exit()).isZero();
    assertThat(call("doctor").out()).doesNotContain("topics.prefix");
    pipeline.execute("update escapement.ledger set id = '" + first + "'");
    assertThat(call("migrate").err()).contains("belong to the ledger " + second);
    assertThat(call("migrate", "--take-over-topics").exit()).isZero();
    assertThat(call("migrate").exit()).isZero();
  }

  private Result call(String... arguments) throws Exception {
    return pipeline.distribution().call(arguments);
  }

  private void send(String topic, String key, String value, String target, String delay)
      throws Exception {
    ProducerRecord<String, String> record = new ProducerRecord<>(topic, 0, key, value);
    record
        .headers()
        .add("escapement-topic", target.getBytes(UTF_8))
        .add("escapement-delay-ms", delay.getBytes(UTF_8));
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", pipeline.bootstrapServers()),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(record).get();
    }
  }
}
