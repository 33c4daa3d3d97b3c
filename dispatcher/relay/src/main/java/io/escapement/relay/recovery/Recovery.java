package io.escapement.relay.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;

import io.escapement.relay.recovery.OpenTransactions.Ends;
import io.escapement.relay.recovery.OpenTransactions.Found;
import io.escapement.relay.recovery.OpenTransactions.Open;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds lost markers for one term of a relay, and repairs the damage:
 *
 * <ol>
 *   <li>Store the ranges with hanging or wrongly aborted events in the position's topic, outside a
 *       transaction. This plan holds until a position is committed after it, so a recovery that is
 *       interrupted begins again.
 *   <li>Abort the hanging transactions of the relay's former producer ids.
 *   <li>Copy the ranges, marked as repeated. They are read from Kafka, because the outbox may no
 *       longer have their rows. The commit also ends the hanging transactions of the current
 *       producer id, and needs no right on the cluster.
 *   <li>The caller goes on as after a lost slot, because the position may be wrong.
 * </ol>
 *
 * <p>{@link #watch} may run on a thread of its own. Fails with a {@code KafkaException}, or with
 * one line that names the partition and the fix.
 */
public final class Recovery implements AutoCloseable {

  /**
   * Where a relay writes.
   *
   * @param own whether a record of the event topics is the relay's
   */
  public record Scope(
      String transactionalId,
      String slot,
      TopicPartition positions,
      List<String> eventTopics,
      Predicate<ConsumerRecord<byte[], byte[]>> own) {}

  /** The relay's producers. */
  public interface Writer {
    /** Sends a record outside the transaction, and waits until it is stored. */
    void store(ProducerRecord<byte[], byte[]> record);

    /** Sends an event again, marked as repeated. */
    void repeat(ConsumerRecord<byte[], byte[]> event);

    void commit();
  }

  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

  private final Map<String, String> kafka;
  private final Duration timeout;
  private final Scope scope;
  private final List<String> topics;
  private final OpenTransactions transactions;
  private final BlockWatch watch;
  private final WriteTracker tracker = new WriteTracker();
  private @Nullable ResendPlan plan;
  private List<Open> hanging = List.of();

  /**
   * Connects to Kafka.
   *
   * @param timeout for Kafka's answers, and for a transaction that blocks a partition
   */
  public Recovery(Map<String, String> kafka, Duration timeout, Scope scope) {
    this.kafka = kafka;
    this.timeout = timeout;
    this.scope = scope;
    this.topics = new ArrayList<>(scope.eventTopics());
    topics.add(scope.positions().topic());
    this.transactions = new OpenTransactions(kafka, timeout);
    this.watch = new BlockWatch(transactions, kafka, timeout);
  }

  public WriteTracker tracker() {
    return tracker;
  }

  /** Whether {@link #inspect} has found something. */
  public boolean isNeeded() {
    return plan != null;
  }

  /** Looks for lost markers. All other relays must be fenced, and nothing may be sent yet. */
  public void inspect(LogReader log) {
    long end = log.end(scope.positions());
    var newest = last(log, scope.slot(), new OffsetRange(0, end), READ_UNCOMMITTED);
    newest.map(Written::of).ifPresent(written -> written.producers().forEach(tracker::addProducer));
    producer().ifPresent(tracker::addProducer);

    Map<TopicPartition, Ends> ends = transactions.ends(topics);
    Found found = transactions.find(ends.keySet(), this::owner);
    hanging = found.hanging();
    if (!found.unreadable().isEmpty()) {
      LOG.warn(
          "the relay may not read {}, so it can't recover if Kafka loses a transaction marker there;"
              + " grant it the ACL Read",
          new TreeSet<>(found.unreadable()));
    }
    ends.keySet().removeIf(one -> !isEvents(one) || found.unreadable().contains(one.topic()));

    long readable =
        hanging.stream()
            .filter(open -> !isEvents(open.partition()))
            .mapToLong(Open::offset)
            .reduce(end, Math::min);
    var position = last(log, scope.slot(), new OffsetRange(0, readable), READ_COMMITTED);
    long after = position.map(record -> record.offset() + 1).orElse(0L);
    Optional<ResendPlan> unfinished =
        last(log, planKey(), new OffsetRange(after, end), READ_UNCOMMITTED)
            .map(record -> RecoveryJson.read(record.value(), ResendPlan.class));
    TailCheck tails =
        new TailCheck(log, scope.own(), position.map(Written::of).orElse(Written.NOTHING), ends);
    Optional<Written> aborted = newest.filter(record -> record.offset() >= after).map(Written::of);
    if (!hanging.isEmpty()
        || unfinished.isPresent()
        || tails.lacksEvents()
        || (aborted.isPresent()
            && (tails.hasUncoveredEvents() || tails.lacksEventsBefore(aborted.get())))) {
      plan = unfinished.orElse(ResendPlan.EMPTY).with(hidden(tails, ends));
    }
    ends.forEach(
        (partition, at) -> tracker.startAt(partition, tails.nextAfterCheck(partition, at)));
  }

  /** From the first record of the relay that readers don't get, to the end. */
  private Map<TopicPartition, OffsetRange> hidden(TailCheck tails, Map<TopicPartition, Ends> ends) {
    Map<TopicPartition, Long> first = tails.firstAborted();
    hanging.forEach(open -> first.merge(open.partition(), open.offset(), Math::min));
    Map<TopicPartition, OffsetRange> ranges = new HashMap<>();
    ends.forEach(
        (partition, end) -> {
          Long from = first.get(partition);
          if (from != null) {
            ranges.put(partition, new OffsetRange(from, end.log()));
          }
        });
    return ranges;
  }

  /** Does the first three steps. The next position that is committed completes the recovery. */
  public void repair(Writer writer) {
    ResendPlan todo = plan;
    if (todo == null) {
      throw new IllegalStateException("there is nothing to repair");
    }
    LOG.warn(
        "Kafka has lost a transaction marker of the relay (hanging in {}); sending {} and the"
            + " outbox again, marked as repeated",
        hanging.stream().map(Open::partition).toList(),
        todo.ranges());
    TopicPartition positions = scope.positions();
    writer.store(
        new ProducerRecord<>(
            positions.topic(),
            positions.partition(),
            planKey().getBytes(UTF_8),
            RecoveryJson.write(todo)));
    long current = producer().orElse(-1L);
    hanging.stream().filter(open -> open.producer() != current).forEach(transactions::abort);
    copy(todo, writer::repeat);
    writer.commit();
    // Where nothing was left to copy, the commit has written no marker.
    List<TopicPartition> partitions =
        hanging.stream().map(Open::partition).filter(this::isEvents).distinct().toList();
    transactions.find(partitions, this::owner).hanging().forEach(transactions::abort);
  }

  private void copy(ResendPlan todo, Consumer<ConsumerRecord<byte[], byte[]>> destination) {
    Map<TopicPartition, OffsetRange> planned = todo.ranges();
    Map<TopicPartition, OffsetRange> ranges = new HashMap<>();
    // A topic may have been deleted since an earlier attempt.
    transactions
        .ends(scope.eventTopics())
        .forEach(
            (partition, end) -> {
              OffsetRange range = planned.get(partition);
              if (range != null) {
                ranges.put(
                    partition, new OffsetRange(range.from(), Math.min(range.to(), end.log())));
              }
            });
    try (LogReader log = new LogReader(kafka, timeout)) {
      log.read(
          ranges,
          READ_UNCOMMITTED,
          record -> {
            if (scope.own().test(record)) {
              destination.accept(record);
            }
          });
    }
  }

  /**
   * Looks at partitions in which readers have been waiting since the last call. Throws if the
   * relay's own transaction hangs, so that the next term recovers.
   *
   * @return why a partition is blocked that the relay can't repair
   */
  public Optional<String> watch(long nowNanos) {
    producer().ifPresent(tracker::addProducer);
    BlockWatch.Result result = watch.runOnce(topics, this::owner, nowNanos);
    if (!result.hanging().isEmpty()) {
      throw new RecoveryException(
          "Kafka has lost a transaction marker of the relay in "
              + result.hanging().getFirst().partition()
              + "; the relay recovers by itself",
          null);
    }
    return result.others().stream().findFirst();
  }

  private Optional<Long> producer() {
    return transactions.producer(scope.transactionalId());
  }

  private Optional<String> owner(long producer) {
    return Optional.of(scope.transactionalId())
        .filter(id -> tracker.producers().contains(producer));
  }

  private Optional<ConsumerRecord<byte[], byte[]>> last(
      LogReader log, String key, OffsetRange range, IsolationLevel isolation) {
    byte[] bytes = key.getBytes(UTF_8);
    return log.last(
        scope.positions(), range, isolation, record -> Arrays.equals(bytes, record.key()));
  }

  /** No slot has this name. */
  private String planKey() {
    return scope.slot() + ":recovery";
  }

  private boolean isEvents(TopicPartition partition) {
    return scope.eventTopics().contains(partition.topic());
  }

  @Override
  public void close() {
    transactions.close();
  }
}
