package io.escapement.dispatcher.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.Texts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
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
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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

  enum Ending {
    COMMITTED,
    ABORTED,
    IN_DOUBT
  }

  /**
   * The partitions of a transaction.
   *
   * @param firstOffsets {@link Long#MAX_VALUE} where Kafka has confirmed no record
   */
  record Written(Map<TopicPartition, Long> firstOffsets, Ending ending) {}

  private record SendFailure(int index, Exception error) {}

  private static final Logger LOG = LoggerFactory.getLogger(TransactionalSender.class);
  private static final int BATCH_BYTES = 64 << 10;

  /** A compacted topic refuses a record without a key. */
  private static final byte[] FILLER_KEY = "escapement-filler".getBytes(UTF_8);

  private final IntFunction<Producer<byte[], byte[]>> producers;
  private final TargetTopics targets;
  private final Duration timeout;
  private final LongSupplier nanoClock;
  private Map<TopicPartition, Long> firstOffsets = Map.of();
  private Ending ending = Ending.ABORTED;
  private @Nullable Producer<byte[], byte[]> producer;
  private int batchBytes = BATCH_BYTES;
  private long openedNanos;

  /** {@code producers} creates one with a batch size. */
  TransactionalSender(
      IntFunction<Producer<byte[], byte[]>> producers,
      TargetTopics targets,
      Duration timeout,
      LongSupplier nanoClock) {
    this.producers = producers;
    this.targets = targets;
    this.timeout = timeout;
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

  /** Whether all its transactions have ended. */
  boolean isOpen() {
    return producer != null;
  }

  /** Of the last call of {@link #send}. */
  Written written() {
    return new Written(firstOffsets, ending);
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
    firstOffsets = new ConcurrentHashMap<>();
    ending = Ending.ABORTED;
    try {
      commit(records, failures, mayCommit);
      ending = Ending.COMMITTED;
      return null;
    } catch (RuntimeException e) {
      // close() waits for the callbacks. A producer requests the commit only when all records are
      // stored, so a failed record rules out a commit.
      close();
      if (!failures.isEmpty()) {
        ending = Ending.ABORTED;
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
    Map<TopicPartition, Long> offsets = firstOffsets;
    for (ProducerRecord<byte[], byte[]> record : records) {
      if (!failures.isEmpty()) {
        throw new KafkaException(failures.element().error());
      }
      int index = answers.size();
      answers.add(
          open.send(
              record,
              (stored, error) -> {
                // Kafka may have stored a record that has failed, unless it never got a partition.
                if (stored != null && stored.partition() >= 0) {
                  offsets.merge(
                      new TopicPartition(stored.topic(), stored.partition()),
                      stored.hasOffset() ? stored.offset() : Long.MAX_VALUE,
                      Math::min);
                }
                if (error != null) {
                  failures.add(new SendFailure(index, error));
                }
              }));
    }
    ending = Ending.IN_DOUBT;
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

  /**
   * Makes Kafka write an abort marker of this producer to some partitions, and opens a new
   * producer. A filler that the topic refuses serves as well, because the partition has joined the
   * transaction by then.
   */
  @SuppressWarnings("NullAway") // No value, because a reader could take one for data.
  void abortFillers(List<TopicPartition> partitions) {
    Producer<byte[], byte[]> open = Objects.requireNonNull(producer);
    try {
      repeatOnTimeout(() -> partitions.forEach(one -> open.partitionsFor(one.topic())), Set::of);
      open.beginTransaction();
      List<Future<RecordMetadata>> answers = new ArrayList<>();
      for (TopicPartition one : partitions) {
        answers.add(
            open.send(new ProducerRecord<>(one.topic(), one.partition(), FILLER_KEY, null)));
      }
      long deadlineNanos = nanoClock.getAsLong() + timeout.toNanos();
      for (Future<RecordMetadata> answer : answers) {
        answer.get(deadlineNanos - nanoClock.getAsLong(), TimeUnit.NANOSECONDS);
      }
    } catch (ExecutionException | java.util.concurrent.TimeoutException e) {
      LOG.debug("a filler was not stored", e);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    } finally {
      close();
    }
    // Unlike abortTransaction(), this waits for the markers.
    open();
  }

  /** Gives up early if one of the watched topics has stopped taking records. */
  private void repeatOnTimeout(Runnable call, Supplier<Set<String>> watched) {
    long start = nanoClock.getAsLong();
    while (true) {
      try {
        call.run();
        return;
      } catch (TimeoutException e) {
        if (nanoClock.getAsLong() - start >= timeout.toNanos()) {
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
