package io.escapement.ingest;

import io.escapement.ingest.read.CommandReader;
import io.escapement.ingest.read.DelayedReader;
import io.escapement.ingest.read.PollBudget;
import io.escapement.ingest.read.RequestReader;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.CatchUpCalls.PartitionBehind;
import io.escapement.ledger.admission.CommandRecord;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Reads on behind a record that waits for room, and stores the commands that it finds in the
 * ledger. They need no room, and a cancellation makes some. Malformed commands are refused in their
 * turn. On a delayed topic, it looks for the records that cancel or replace another.
 */
final class ReadAhead implements Loop.Body {

  private static final Duration PAUSE = Duration.ofMillis(250);

  private final IngestLedger ledger;
  private final TopicNames topics;
  private final Predicate<PartitionBehind> wanted;
  private final Function<PollBudget, Consumer<byte[], byte[]>> consumers;
  private final PollBudget budget;

  /** The consumer's next offsets. They avoid needless seeks, which would drop fetched records. */
  private final Map<TopicPartition, Long> nextOffsets = new HashMap<>();

  private @Nullable Consumer<byte[], byte[]> open;

  /** {@code consumers} creates a consumer without a group, when one is first needed. */
  ReadAhead(
      IngestLedger ledger,
      TopicNames topics,
      Predicate<PartitionBehind> wanted,
      Function<PollBudget, Consumer<byte[], byte[]>> consumers) {
    this.ledger = ledger;
    this.topics = topics;
    this.budget = new PollBudget(topics);
    this.wanted = wanted;
    this.consumers = consumers;
  }

  @Override
  public Duration runOnce() {
    Map<TopicPartition, PartitionBehind> behind = new HashMap<>();
    for (PartitionBehind one : ledger.catchUp().partitionsBehind()) {
      if (wanted.test(one)) {
        behind.put(new TopicPartition(one.topic(), one.partition()), one);
      }
    }
    if (behind.isEmpty()) {
      return JobWatch.SLEEP;
    }
    int maxPayloadBytes = ledger.settings().maxPayloadBytes();
    budget.begin(maxPayloadBytes);
    ConsumerRecords<byte[], byte[]> polled = poll(behind);
    boolean stored = false;
    for (Map.Entry<TopicPartition, PartitionBehind> one : behind.entrySet()) {
      OffsetAndMetadata next = polled.nextOffsets().get(one.getKey());
      PartitionBehind partition = one.getValue();
      if (next != null && next.offset() > partition.readTo()) {
        store(
            new PositionAdvance(partition.key(), partition.readTo(), next.offset()),
            polled.records(one.getKey()),
            maxPayloadBytes);
        stored = true;
      }
    }
    return stored || polled.isEmpty() ? Duration.ZERO : PAUSE;
  }

  private ConsumerRecords<byte[], byte[]> poll(Map<TopicPartition, PartitionBehind> behind) {
    if (open == null) {
      open = consumers.apply(budget);
    }
    Consumer<byte[], byte[]> consumer = open;
    // Cleared first: after a failure the consumer's offsets are unknown.
    Map<TopicPartition, Long> offsets = new HashMap<>(nextOffsets);
    nextOffsets.clear();
    if (!offsets.keySet().equals(behind.keySet())) {
      consumer.assign(behind.keySet());
      offsets.keySet().retainAll(behind.keySet());
    }
    behind.forEach(
        (partition, one) -> {
          Long before = offsets.put(partition, one.readTo());
          if (before == null || before != one.readTo()) {
            consumer.seek(partition, one.readTo());
          }
        });
    ConsumerRecords<byte[], byte[]> polled = consumer.poll(PAUSE);
    nextOffsets.putAll(offsets);
    polled.nextOffsets().forEach((partition, next) -> nextOffsets.put(partition, next.offset()));
    return polled;
  }

  private void store(
      PositionAdvance range, List<ConsumerRecord<byte[], byte[]>> records, int maxPayloadBytes) {
    if (topics.hasDelayedRecords(range.partition().topic())) {
      DelayedReader reader =
          new DelayedReader(
              topics, DelayedReader.keptBytes(maxPayloadBytes), InstantSource.system());
      List<Submission.Request> withIds = new ArrayList<>();
      for (ConsumerRecord<byte[], byte[]> record : records) {
        if (reader.read(record, 0) instanceof Submission.Request request
            && request.subject() != null) {
          withIds.add(request);
        }
      }
      ledger.catchUp().readRecordsAhead(range, withIds);
      return;
    }
    CommandReader reader = new CommandReader(maxPayloadBytes);
    List<CommandRecord.Command> commands = new ArrayList<>();
    for (ConsumerRecord<byte[], byte[]> record : records) {
      if (RequestReader.isCommand(record)
          && reader.read(record, range) instanceof CommandRecord.Command command) {
        commands.add(command);
      }
    }
    String tenant = RequestReader.ownerOf(range.partition().topic(), topics.requests());
    ledger.catchUp().readAhead(range, tenant, commands);
  }

  @Override
  public void finish() {
    if (open != null) {
      open.close(CloseOptions.timeout(Duration.ZERO));
    }
  }
}
