package io.escapement.dispatcher.kafka;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.Texts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * A transactional producer. After any failure it is closed; opening the next one ends its
 * transaction. For the publisher's thread.
 */
final class TransactionalSender implements AutoCloseable {
  /** Kafka has refused the record with this index, or another in its batch, for its content. */
  record BadRecord(int index, String why) {}

  /**
   * A producer could not be opened in time. Kafka can't end its last transaction while one of that
   * transaction's partitions takes no writes.
   */
  static final class BlockedProducerException extends KafkaException {
    private static final long serialVersionUID = 1;

    BlockedProducerException(TimeoutException cause) {
      super("Kafka did not open a transactional producer in time", cause);
    }
  }

  private record SendFailure(int index, Exception error) {}

  private static final int BATCH_BYTES = 64 << 10;

  private final IntFunction<Producer<byte[], byte[]>> producers;
  private final TargetTopics targets;
  private final LongSupplier nanoClock;
  private @Nullable Producer<byte[], byte[]> producer;
  private int batchBytes = BATCH_BYTES;
  private long openedNanos;

  /** {@code producers} creates one with a batch size. */
  TransactionalSender(
      IntFunction<Producer<byte[], byte[]>> producers,
      TargetTopics targets,
      LongSupplier nanoClock) {
    this.producers = producers;
    this.targets = targets;
    this.nanoClock = nanoClock;
  }

  /** Opens the producer if necessary. Returns the monotonic time since which it can be fenced. */
  long open() {
    // Older clients split an oversized batch into batches of batch.size. If those are too large as
    // well, they repeat that for ever.
    if (targets.maxBatchBytes() < batchBytes) {
      batchBytes = targets.maxBatchBytes();
      close();
    }
    if (producer == null) {
      producer = producers.apply(batchBytes);
      try {
        repeatOnTimeout(producer::initTransactions, Set::of);
      } catch (TimeoutException e) {
        throw new BlockedProducerException(e);
      }
      openedNanos = nanoClock.getAsLong();
    }
    return openedNanos;
  }

  /**
   * Sends records in one transaction. The last is the commit log's entry. After an exception, the
   * transaction may have committed, or may still do so, if {@code mayCommit} was last given true.
   *
   * @return null if it has committed
   */
  @Nullable BadRecord send(
      List<ProducerRecord<byte[], byte[]>> records, Consumer<Boolean> mayCommit) {
    Queue<SendFailure> failures = new ConcurrentLinkedQueue<>();
    try {
      commit(records, failures, mayCommit);
      return null;
    } catch (RuntimeException e) {
      // close() waits for the callbacks. A producer requests the commit only when all records are
      // stored, so a failed record rules out a commit.
      close();
      if (!failures.isEmpty()) {
        mayCommit.accept(false);
      }
      // Only the first error of a type identifies the faulty record.
      for (SendFailure failure : failures) {
        Exception error = failure.error();
        if (error instanceof TopicAuthorizationException denied) {
          denied.unauthorizedTopics().forEach(targets::deny);
        } else if (KafkaErrors.isTooLarge(error)
            || error instanceof InvalidRecordException
            || error instanceof InvalidTimestampException) {
          return new BadRecord(failure.index(), Texts.oneLine(error));
        }
      }
      throw e;
    }
  }

  private void commit(
      List<ProducerRecord<byte[], byte[]>> records,
      Queue<SendFailure> failures,
      Consumer<Boolean> mayCommit) {
    Producer<byte[], byte[]> open = Objects.requireNonNull(producer);
    Set<String> topics = records.stream().map(ProducerRecord::topic).collect(Collectors.toSet());
    repeatOnTimeout(() -> topics.forEach(open::partitionsFor), () -> topics);
    open.beginTransaction();
    List<Future<RecordMetadata>> answers = new ArrayList<>();
    for (ProducerRecord<byte[], byte[]> record : records) {
      if (!failures.isEmpty()) {
        throw new KafkaException(failures.element().error());
      }
      int index = answers.size();
      answers.add(
          open.send(
              record,
              (stored, error) -> {
                if (error != null) {
                  failures.add(new SendFailure(index, error));
                }
              }));
    }
    mayCommit.accept(true);
    try {
      // Once all records are stored, giving up early would leave them in doubt.
      repeatOnTimeout(
          open::commitTransaction,
          () -> answers.stream().allMatch(Future::isDone) ? Set.of() : topics);
    } catch (TimeoutException e) {
      // If the log's entry was stored, Kafka works, and only some topics don't.
      for (int i = 0; i < answers.size(); i++) {
        if (failures.isEmpty() && answers.getLast().isDone() && !answers.get(i).isDone()) {
          targets.didNotAnswer(records.get(i).topic());
        }
      }
      throw e;
    }
  }

  /** Gives up early if one of the watched topics has stopped taking records. */
  private void repeatOnTimeout(Runnable call, Supplier<Set<String>> watched) {
    long start = nanoClock.getAsLong();
    while (true) {
      try {
        call.run();
        return;
      } catch (TimeoutException e) {
        if (nanoClock.getAsLong() - start >= KafkaClients.TIMEOUT.toNanos()) {
          throw e;
        }
      }
      Set<String> topics = watched.get();
      if (!topics.isEmpty()) {
        targets.forgetWorking();
        targets.load(topics);
        if (watched.get().stream().anyMatch(topic -> targets.refusal(topic) != null)) {
          throw new KafkaException("a topic has stopped taking records");
        }
      }
    }
  }

  @Override
  public void close() {
    Producer<byte[], byte[]> open = producer;
    producer = null;
    if (open != null) {
      try {
        open.close(Duration.ZERO);
      } catch (InterruptException e) {
        // It is closed all the same, and the caller still has its records to report.
        Thread.currentThread().interrupt();
      }
    }
  }
}
