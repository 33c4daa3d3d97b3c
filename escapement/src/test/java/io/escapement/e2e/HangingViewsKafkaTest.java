package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.config.Config;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.DamagedBroker;
import io.escapement.ledger.TopicNames;
import io.escapement.views.Views;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The broker has lost markers of a views process, which has stopped since. */
@Tag("long")
class HangingViewsKafkaTest {

  private static final TopicNames TOPICS = TopicNames.standard();
  private static final String APPLICATION = Views.applicationId(TOPICS);
  private static final int OFFSETS_PARTITIONS = 4;

  @TempDir private Path data;
  private String brokers;

  @Test
  void theNextProcessAbortsItsPredecessorsTransactionsAndNoOthers() throws Exception {
    try (DamagedBroker broker = new DamagedBroker(data)) {
      brokers = broker.bootstrapServers();
      Config config =
          Config.of(
              Map.of(
                  "kafka.bootstrap-servers", brokers,
                  "kafka.timeout", "2m",
                  "topics.partitions", "1"));
      try (Cluster cluster = Cluster.connect(config)) {
        new Topics(cluster, config).create(List.of(), List.of(), 1_024);
      }
      try (Part views = new Assembly(config).startViews()) {
        reportAndAwait("before");
        assertThat(views.isReady()).isTrue();
      }
      TopicPartition pressure = new TopicPartition(TOPICS.pressure(), 0);
      TopicPartition changelog = new TopicPartition(APPLICATION + "-pressure-changelog", 0);
      TopicPartition rates = new TopicPartition(TOPICS.rates(), 0);
      TopicPartition offsets =
          new TopicPartition(
              "__consumer_offsets", Utils.abs(APPLICATION.hashCode()) % OFFSETS_PARTITIONS);
      commitAs(APPLICATION + "-" + UUID.randomUUID() + "-1", this::commitOffset);
      commitAs(
          APPLICATION + "-of-another-team",
          producer -> {
            var _ = producer.send(new ProducerRecord<>(rates.topic(), "key", "value"));
          });
      List<TopicPartition> cut = List.of(pressure, changelog, offsets, rates);
      await().until(() -> open(cut).isEmpty());
      broker.restartWithoutLastMarkers(cut);
      await().untilAsserted(() -> assertThat(open(cut)).isEqualTo(cut));

      try (Part views = new Assembly(config).startViews()) {
        reportAndAwait("after");
        assertThat(views.failures().get()).isEmpty();
      }
      await().untilAsserted(() -> assertThat(open(cut)).containsExactly(rates));
    }
  }

  private void reportAndAwait(String tenant) throws Exception {
    String budget =
        "{\"tenant\":\"%s\",\"usedTasks\":1,\"maxTasks\":9,\"usedBytes\":1,\"maxBytes\":9}"
            .formatted(tenant);
    try (KafkaProducer<String, String> producer = producer(Map.of())) {
      producer.send(new ProducerRecord<>(TOPICS.budgets(), tenant, budget)).get();
    }
    List<String> tenants = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = consumer("reader")) {
      consumer.assign(List.of(new TopicPartition(TOPICS.pressure(), 0)));
      await()
          .until(
              () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> tenants.add(record.key()));
                return tenants.contains(tenant);
              });
    }
  }

  private void commitOffset(KafkaProducer<String, String> producer) {
    try (KafkaConsumer<String, String> consumer = consumer(APPLICATION)) {
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition(TOPICS.budgets(), 0), new OffsetAndMetadata(1)),
          consumer.groupMetadata());
    }
  }

  private void commitAs(String transactionalId, Consumer<KafkaProducer<String, String>> work) {
    try (var producer = producer(Map.of("transactional.id", transactionalId))) {
      producer.initTransactions();
      producer.beginTransaction();
      work.accept(producer);
      producer.commitTransaction();
    }
  }

  private List<TopicPartition> open(List<TopicPartition> partitions) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", brokers))) {
      var states = admin.describeProducers(partitions).all().get();
      return partitions.stream()
          .filter(
              partition ->
                  states.get(partition).activeProducers().stream()
                      .anyMatch(one -> one.currentTransactionStartOffset().isPresent()))
          .toList();
    }
  }

  private KafkaProducer<String, String> producer(Map<String, String> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("bootstrap.servers", brokers);
    return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
  }

  private KafkaConsumer<String, String> consumer(String group) {
    return new KafkaConsumer<>(
        Map.of(
            "bootstrap.servers",
            brokers,
            "group.id",
            group,
            "enable.auto.commit",
            false,
            "auto.offset.reset",
            "earliest",
            "isolation.level",
            "read_committed"),
        new StringDeserializer(),
        new StringDeserializer());
  }
}
