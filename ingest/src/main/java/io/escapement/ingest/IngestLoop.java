package io.escapement.ingest;

import io.escapement.ingest.decide.Decider;
import io.escapement.ingest.decide.IngestStats;
import io.escapement.ingest.decide.PartitionBatch;
import io.escapement.ingest.partition.PartitionState.Consumed;
import io.escapement.ingest.partition.PartitionState.WaitingForRoom;
import io.escapement.ingest.partition.Partitions;
import io.escapement.ingest.partition.TopicLookup;
import io.escapement.ingest.partition.TopicWatch;
import io.escapement.ingest.read.PollBudget;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls topics and lets the ledger decide each record once, in offset order.
 *
 * <p>The thread of the consumer polls and parses records; the {@link LedgerThread} decides one
 * batch after the other. If the ledger can't keep up, the partitions are paused but polling
 * continues, so that the consumer stays in the group.
 *
 * <p>The ledger moves the position of a partition in the transaction that decides the records, and
 * only if the position is the one that this loop expects. So it rejects batches of a loop that has
 * lost the partition without noticing, and batches that follow a failed one. After a failure the
 * positions are read again to learn what was committed. Offsets are committed to Kafka only for
 * tools that show the lag.
 *
 * <p>{@link #runOnce} and {@link #finish} must be called by one thread. Failures of Kafka and the
 * ledger are retried with growing delays.
 */
final class IngestLoop implements Loop.Body {

  private static final Logger LOG = LoggerFactory.getLogger(IngestLoop.class);

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(250);

  /** How often a held record is retried. */
  private static final Duration ROOM_RETRY = Duration.ofMillis(250);

  /** One batch is being decided, and one is waiting. */
  private static final int MAX_PENDING = 2;

  /** How long a small batch stays open while the one before it is decided. */
  private static final Duration GATHER_LIMIT = Duration.ofMillis(20);

  /** Poll timeout while partitions wait for their positions. */
  private static final Duration SHORT_POLL = Duration.ofMillis(10);

  /** How often offsets are committed to Kafka, for tools that show the lag. */
  private static final Duration OFFSETS_INTERVAL = Duration.ofSeconds(1);

  /**
   * How long a stop waits for Kafka. It is short, because a server stops its dispatcher only after
   * ingest. If the consumer can't leave its group in time, Kafka removes it later.
   */
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(3);

  private final Consumer<byte[], byte[]> consumer;
  private final LongSupplier nanoClock;
  private final PollBudget budget;
  private final Ledger ledger;
  private final TopicWatch topics;
  private final IngestConfig config;
  private final Partitions partitions;
  private final LedgerThread ledgerThread = new LedgerThread();
  private final PositionLookup positions;
  private final BatchBuilder batches;
  private final PendingBatches pending;
  private final RetryDelay retry;
  private final IngestMonitor monitor;
  private final KafkaContact kafka;
  private final DeniedReads denied;

  private Pattern pattern;

  /** The delayed topics, until a Kafka channel is defined and they are subscribed. */
  private List<String> delayedTopics;

  private long nextOffsetsNanos;
  private List<PartitionBatch> roomRetry = List.of();
  private long roomRetriedNanos;
  private boolean pollFailed;
  private boolean away;
  private IngestHealth.State endState = IngestHealth.State.CLOSED;

  IngestLoop(
      Consumer<byte[], byte[]> consumer,
      Pattern pattern,
      String sharedTopic,
      List<String> delayedTopics,
      TopicWatch topics,
      TopicLookup lookup,
      PollBudget budget,
      Ledger ledger,
      Decider decider,
      IngestConfig config,
      IngestStats stats,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.retry = new RetryDelay(Duration.ofMillis(100), Duration.ofSeconds(5), nanoClock);
    this.nextOffsetsNanos = nanoClock.getAsLong();
    this.roomRetriedNanos = nanoClock.getAsLong();
    this.consumer = consumer;
    this.pattern = pattern;
    this.delayedTopics = delayedTopics;
    this.budget = budget;
    this.ledger = ledger;
    this.topics = topics;
    this.config = config;
    this.partitions = new Partitions(consumer, this::awaitDecisions);
    this.positions =
        new PositionLookup(partitions, lookup, ledger, ledgerThread, this::failed, nanoClock);
    this.batches = new BatchBuilder(partitions, config.holdTopics(), sharedTopic, delayedTopics);
    this.pending =
        new PendingBatches(
            partitions, ledgerThread, decider, stats, retry::succeeded, this::failed);
    this.kafka = new KafkaContact(consumer, config.group(), nanoClock);
    this.denied = new DeniedReads(consumer, partitions, sharedTopic, config.group(), nanoClock);
    this.monitor = new IngestMonitor(stats, kafka, denied, nanoClock);
    consumer.subscribe(pattern, partitions);
  }

  /** Applies finished decisions, polls once, and submits the new records. */
  @Override
  public Duration runOnce() {
    try {
      kafka.check(!away);
      if (isAway()) {
        return Duration.ZERO;
      }
      if (pollFailed) {
        // The poll may have failed at once, without waiting.
        LockSupport.parkNanos(retry.remaining().toNanos());
        pollFailed = false;
      }
      pending.applyResults();
      if (nanoClock.getAsLong() - nextOffsetsNanos >= 0) {
        commitOffsets();
      }
      denied.retry();
      positions.applyAnswer();
      if (!delayedTopics.isEmpty() && positions.publishes()) {
        delayedTopics.forEach(
            topic -> pattern = Pattern.compile(pattern + "|" + Pattern.quote(topic)));
        delayedTopics = List.of();
        consumer.subscribe(pattern, partitions);
      }
      if (retry.remaining().isZero()) {
        positions.request();
        retryWaitingForRoom();
      }
      if (pending.size() < MAX_PENDING) {
        partitions.resume();
        collect().forEach(this::submit);
      } else if (!pending.oldestEndsWithin(POLL_TIMEOUT)) {
        partitions.pause();
        poll(Duration.ZERO);
      }
    } catch (WakeupException e) {
      LOG.debug("woken up");
    } catch (InterruptException e) {
      throw e;
    } catch (RuntimeException e) {
      // The consumer's offsets may no longer match the ledger's positions.
      partitions.forget(partitions.all(Consumed.class).keySet());
      failed(e);
    }
    monitor.update(partitions, retry.isFailing(), pending.size() > 0);
    return Duration.ZERO;
  }

  /**
   * While the database can't be reached, this process leaves its partitions to others and waits for
   * it.
   */
  private boolean isAway() {
    if (ledger.isUnreachable()) {
      if (!away) {
        LOG.warn("the database is unreachable; releasing the partitions to other processes");
        partitions.leave();
        away = true;
      }
      positions.applyAnswer();
      positions.request();
      monitor.left(IngestHealth.State.WAITING);
      LockSupport.parkNanos(POLL_TIMEOUT.toNanos());
    } else if (away) {
      LOG.info("the database can be reached again");
      consumer.subscribe(pattern, partitions);
      away = false;
    }
    return away;
  }

  IngestMonitor monitor() {
    return monitor;
  }

  @Override
  public void wakeUp() {
    consumer.wakeup();
  }

  /** Ends the loop: it is out of memory, for instance. Other processes get its partitions. */
  @Override
  public Optional<Duration> onFailure(Throwable fault, int failuresInRow) {
    endState = IngestHealth.State.FAILED;
    monitor.failed(fault);
    LOG.error("the consumer of the group {} has ended", config.group(), fault);
    return Optional.empty();
  }

  /** Waits for open batches and leaves the group. */
  @Override
  public void finish() {
    awaitDecisions();
    commitOffsets();
    monitor.left(endState);
    consumer.close(CloseOptions.timeout(CLOSE_LIMIT));
    ledgerThread.close();
  }

  private Duration pollTimeout() {
    if (positions.isPending()) {
      return SHORT_POLL;
    }
    Duration untilRetry = retry.remaining();
    return untilRetry.isZero() || untilRetry.compareTo(POLL_TIMEOUT) > 0
        ? POLL_TIMEOUT
        : untilRetry;
  }

  private ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
    try {
      budget.begin(positions.maxPayloadBytes());
      return consumer.poll(timeout);
    } catch (LogTruncationException e) {
      positions.diverged(e.partitions(), e.divergentOffsets());
      partitions.forget(e.partitions());
      return ConsumerRecords.empty();
    } catch (InvalidOffsetException e) {
      // The topic was recreated, or retention or data loss has removed the offset. The position
      // lookup will find out.
      LOG.warn("no such offset: {}", Texts.oneLine(e));
      partitions.forget(e.partitions());
      failed(e);
      return ConsumerRecords.empty();
    } catch (WakeupException | InterruptException e) {
      throw e;
    } catch (RuntimeException e) {
      if (denied.handle(e)) {
        return ConsumerRecords.empty();
      }
      pollFailed = true;
      throw e;
    }
  }

  /**
   * Polls a batch. Most of a small batch's cost does not depend on its size. So if the ledger is
   * still busy, a small one takes along the records that arrive meanwhile, if they fit.
   */
  private List<List<PartitionBatch>> collect() {
    List<PartitionBatch> first = read(poll(pollTimeout()));
    boolean small =
        2 * PartitionBatch.recordsIn(first) < config.batchRecords() && budget.isHardlyUsed();
    if (first.isEmpty() || !small || !pending.isRunning()) {
      return List.of(first);
    }
    pending.oldestEndsWithin(GATHER_LIMIT);
    return PartitionBatch.join(first, read(poll(Duration.ZERO)), config.batchRecords());
  }

  private List<PartitionBatch> read(ConsumerRecords<byte[], byte[]> polled) {
    topics.check(partitions);
    denied.received(polled);
    return batches.of(polled);
  }

  private void submit(List<PartitionBatch> parts) {
    if (!parts.isEmpty()) {
      pending.submit(parts, positions.maxPayloadBytes());
    }
  }

  private void retryWaitingForRoom() {
    Map<TopicPartition, WaitingForRoom> waiting = partitions.all(WaitingForRoom.class);
    long now = nanoClock.getAsLong();
    if (waiting.isEmpty()
        || pending.contains(roomRetry)
        || now - roomRetriedNanos < ROOM_RETRY.toNanos()) {
      return;
    }
    roomRetriedNanos = now;
    roomRetry = batches.ofHeld(waiting);
    submit(roomRetry);
  }

  private void awaitDecisions() {
    pending.awaitAll();
  }

  private void commitOffsets() {
    nextOffsetsNanos = nanoClock.getAsLong() + OFFSETS_INTERVAL.toNanos();
    monitor.setUnread(
        partitions.all(Consumed.class).keySet().stream()
            .mapToLong(partition -> consumer.currentLag(partition).orElse(0))
            .sum());
    Map<TopicPartition, OffsetAndMetadata> decided = pending.takeDecidedOffsets();
    if (!decided.isEmpty()) {
      consumer.commitAsync(
          decided,
          (committed, failure) -> {
            if (failure != null) {
              denied.commitFailed(failure);
              LOG.debug("Kafka's offsets were not committed: {}", Texts.oneLine(failure));
            }
          });
    }
  }

  private void failed(RuntimeException failure) {
    Duration delay = retry.failed();
    monitor.failed(failure);
    LOG.warn("trying again in {} ms: {}", delay.toMillis(), Texts.oneLine(failure));
    LOG.debug("the failure", failure);
  }
}
