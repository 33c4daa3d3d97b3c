package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ingest.partition.PartitionState;
import io.escapement.ingest.partition.Partitions;
import io.escapement.ingest.partition.TopicLookup;
import io.escapement.ledger.TestClock;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class PositionLookupKafkaTest {
  @AutoClose private final IngestFixture fixture = new IngestFixture(1);
  @AutoClose private final LedgerThread thread = new LedgerThread();

  @Test
  void aPartitionThatLostRecordsIsStoppedEvenIfTheFirstLookupFails() {
    Set<TopicPartition> lost = Set.of(new TopicPartition(fixture.topic(), 0));
    fixture.produce(0, fixture.requests(0, 3));
    fixture.setPosition(fixture.topic(), 0, 2);
    try (var consumer =
        new KafkaConsumer<>(
            fixture.kafka(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(lost);
      Partitions partitions = new Partitions(consumer, () -> {});
      partitions.onPartitionsAssigned(lost);
      PositionLookup lookup =
          new PositionLookup(
              partitions,
              new TopicLookup(fixture.admin(), Duration.ofMinutes(1)),
              fixture.database().ingest(),
              thread,
              failure ->
                  fixture
                      .database()
                      .execute("grant select on escapement.settings to escapement_ingest"),
              TestClock.manual());
      fixture.database().execute("revoke select on escapement.settings from escapement_ingest");
      lookup.diverged(lost, Map.of());
      await()
          .pollInSameThread()
          .until(
              () -> {
                lookup.request();
                lookup.applyAnswer();
                return partitions.all(PartitionState.PositionUnknown.class).isEmpty();
              });
      assertThat(partitions.all(PartitionState.Stopped.class)).hasSize(1);
    }
  }
}
