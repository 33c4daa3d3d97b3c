package io.escapement.dispatcher.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.DamagedBroker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Markers are cut from a broker's log at exact points of the publisher's work. */
@Tag("long")
class MarkerRepairKafkaTest extends PublisherFixture {
  private static DamagedBroker broker;

  @BeforeAll
  static void startBroker(@TempDir Path data) {
    broker = new DamagedBroker(data);
  }

  @AfterAll
  static void stopBroker() {
    broker.close();
  }

  @Override
  Map<String, String> kafka() {
    return Map.of("bootstrap.servers", broker.bootstrapServers());
  }

  @Test
  void aCompactedTopicGetsAnAbortedRecordOnceAndKeepsTheCommitBeforeIt() {
    String compacted = topics.create("compacted", 1, Map.of("cleanup.policy", "compact"));
    publish(compacted, "1");
    markers.check();
    sameProducerAgain();
    beforeCommit.add(() -> abortWithoutMarker(compacted));
    publish(compacted, "2");
    assertThat(topics.values(compacted)).containsExactly("1", "2");
    assertThat(ends(compacted).log()).as("4 records with the filler, and 3 markers").isEqualTo(7);
  }

  @Test
  void aFillerThatTheTopicRefusesEndsTheTransactionToo() {
    beforeCommit.add(
        () -> {
          lastOpened.flush();
          // A marker has 78 bytes, and a filler more.
          AlterConfigOp tiny =
              new AlterConfigOp(
                  new ConfigEntry("max.message.bytes", "80"), AlterConfigOp.OpType.SET);
          KafkaErrors.await(
              topics
                  .admin
                  .incrementalAlterConfigs(Map.of(TargetTopics.resource(topic), List.of(tiny)))
                  .all());
          abortWithoutMarker(topic);
        });
    publish(topic, "1");
    assertThat(ends(topic).hasOpenTransaction()).isFalse();
    assertThat(outcomes("1"))
        .as("it was sent again, and is too large now")
        .containsExactly("REJECTED");
    assertThat(ends(topic).log()).as("the record and two markers").isEqualTo(3);
  }

  @Test
  void aFillerWhoseMarkerIsDroppedTooHoldsUpOnlyItsTopicAndIsAbortedAgain() {
    String other = topics.create("other", 1, Map.of());
    beforeCommit.add(
        () -> {
          abortWithoutMarker(topic);
          // The second producer from now on aborts the filler.
          afterOpen.addAll(List.of(() -> {}, () -> dropMarker(topic)));
        });
    topics.submit(topic, "k", "1", 0);
    topics.submit(other, "k", "2", 0);
    publisher.publish(claim("1", "2"));
    assertThat(outcomes("1")).containsExactly("REFUSED");
    assertThat(topics.values(other)).containsExactly("2");

    // The other producer may write there. The repair needs no further record.
    publisher.publish(claim("1"));
    assertThat(ends(topic).stable()).isZero();
    checkAfter(MarkerRepair.CHECK_EVERY);
    assertThat(ends(topic).hasOpenTransaction()).isFalse();
    publish(topic, "3");
    assertThat(topics.values(topic)).containsExactly("1", "3");
  }

  @Test
  void aCommitWithNeitherAnAnswerNorAMarkerIsReportedAndNotAborted() {
    afterCommit.add(
        () -> {
          dropMarker(topic);
          throw new KafkaException("no answer");
        });
    publish(topic, "1");
    assertThat(outcomes("1")).containsExactly("ACCEPTED");
    checkAfter(Duration.ofSeconds(30));
    assertThat(problems.lines())
        .singleElement()
        .asString()
        .startsWith("an open Kafka transaction blocks " + topic + "-0 at offset 0: ")
        .contains("; to fix it: keep this dispatcher running");

    sameProducerAgain();
    publish(topic, "2");
    assertThat(topics.values(topic)).containsExactly("1", "2");
    checkAfter(MarkerRepair.CHECK_EVERY);
    assertThat(problems.lines()).isEmpty();
  }

  @Test
  void aCommitWithoutAMarkerIsNotAbortedWhileAnOlderTransactionHidesIt() {
    try (var foreign = openForeignTransaction()) {
      publish(topic, "1");
      dropMarker(topic, 3);
      sameProducerAgain();
      beforeCommit.add(() -> abortWithoutMarker(topic));
      publish(topic, "2");
      assertThat(outcomes("2")).containsExactly("REFUSED");
      foreign.abortTransaction();
    }
    await().until(() -> ends(topic).stable() == 1);
    checkAfter(MarkerRepair.CHECK_EVERY);
    sameProducerAgain();
    publisher.publish(claim("2"));
    // One marker ends both transactions, so a duplicate is the price of keeping the commit.
    assertThat(topics.values(topic)).containsExactly("1", "2", "2");
  }

  @Test
  void anotherProducersTransactionHoldsUpNothingWhileTheLeaderStays() {
    try (var foreign = openForeignTransaction()) {
      publish(topic, "1");
      markers.check();
      beforeCommit.add(
          () -> {
            lastOpened.flush();
            throw new KafkaException("no answer");
          });
      publish(topic, "2");
      assertThat(outcomes("2")).containsExactly("ACCEPTED");

      checkAfter(Duration.ofMinutes(10));
      assertThat(problems.lines()).isEmpty();
      checkAfter(Duration.ofMinutes(10));
      assertThat(problems.lines()).singleElement().asString().contains("offset 0", "find-hanging");
      foreign.abortTransaction();
    }
    assertThat(topics.values(topic)).containsExactly("1", "2");
  }

  @Test
  void anAbortedEntryOfTheCommitLogStaysHidden() {
    // The entry is stored, but the record is refused.
    Runnable allow =
        broker.deny(
            (request, action) ->
                DamagedBroker.is(request, ApiKeys.PRODUCE)
                    && action.resourcePattern().name().equals(topic));
    beforeCommit.add(
        () -> {
          await().until(() -> ends(own.published()).log() == 1);
          lastOpened.flush();
          allow.run();
          clients.fence(ids);
          dropMarker(own.published());
          throw new KafkaException("no answer");
        });
    publish(topic, "1");
    clock.advance(Duration.ofMinutes(1));
    probeNow();
    sameProducerAgain();
    publisher.publish(claim("1"));
    assertThat(topics.values(topic)).containsExactly("1");
    assertThat(topics.read(own.published())).hasSize(1);
  }

  private void publish(String target, String id) {
    topics.submit(target, "k", id, 0);
    publisher.publish(claim(id));
  }

  /** Uses up the other producer's turn. */
  private void sameProducerAgain() {
    publisher.publish(List.of());
  }

  private void checkAfter(Duration time) {
    clock.advance(time);
    markers.check();
  }

  private KafkaProducer<String, String> openForeignTransaction() {
    StringSerializer text = new StringSerializer();
    var producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers",
                broker.bootstrapServers(),
                "transactional.id",
                topic,
                "transaction.timeout.ms",
                600_000),
            text,
            text);
    producer.initTransactions();
    producer.beginTransaction();
    KafkaErrors.await(producer.send(new ProducerRecord<>(topic, "foreign")));
    return producer;
  }

  private void abortWithoutMarker(String target) {
    lastOpened.flush();
    long records = ends(target).log();
    clients.fence(ids);
    dropMarker(target, records + 1);
  }

  private void dropMarker(String target) {
    await().until(() -> !ends(target).hasOpenTransaction());
    dropMarker(target, ends(target).log());
  }

  /** Waits until the marker has made the log so long. */
  private void dropMarker(String target, long end) {
    await().until(() -> ends(target).log() == end);
    try {
      broker.restartWithoutLastMarkers(List.of(new TopicPartition(target, 0)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    await().ignoreExceptions().until(() -> ends(target).log() == end - 1);
  }

  private PartitionEnds ends(String target) {
    TopicPartition partition = new TopicPartition(target, 0);
    return PartitionEnds.read(clients.admin(), Set.of(partition), clients.timeout()).get(partition);
  }
}
