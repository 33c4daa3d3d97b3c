package io.escapement.dispatcher.kafka;

import io.escapement.dispatcher.kafka.CommitLog.AttemptId;
import io.escapement.dispatcher.kafka.PublishProblems.PublishProblem;
import io.escapement.dispatcher.kafka.TransactionalSender.Ending;
import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends aborted transactions whose marker Kafka has dropped. Such a transaction stays open in its
 * partition until the same producer's next marker, and a commit would reveal its records. So that
 * producer first writes a filler there and aborts. For the publisher's thread.
 *
 * <p>Two rules keep this safe. A filler is written only after the partition's stable offset has
 * passed the producer's last commit, which the abort would otherwise discard. The producer then
 * commits nothing to that topic until the stable offset has passed the filler too.
 */
final class MarkerRepair {
  static final Duration CHECK_EVERY = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(MarkerRepair.class);
  private static final long NONE = -1;

  /** Other records wait for these answers. The periodic check can do without them. */
  private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration PAUSE_AFTER_TIMEOUT = Duration.ofSeconds(15);

  /** Running transactions hold the stable offset too. Most end within so many readings. */
  private static final int READINGS = 20;

  private static final Duration READING_PAUSE = Duration.ofMillis(50);

  /** How long an older transaction may hide whether the producer's last commit has its marker. */
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

  /** The pause between the fillers of one repair doubles so often, to about six hours. */
  private static final int MAX_DOUBLINGS = 12;

  /** A coordinator that takes over from a dead one has written the markers by then. */
  private static final Duration LATE_MARKER = Duration.ofSeconds(20);

  /** Longer than the default of the brokers' transaction.max.timeout.ms. */
  private static final Duration LONGEST_TRANSACTION = Duration.ofMinutes(16);

  /** A topic that has been unavailable for so long is checked again only when it gets records. */
  private static final Duration WATCHED_FOR = Duration.ofDays(1);

  /** What is known of one partition. */
  private static final class Watch {
    final TopicPartition partition;

    /** For each producer, the first offset of its last commit, until the marker is known of. */
    final Map<TransactionalSender, Long> commits = new HashMap<>();

    final Map<TransactionalSender, FailedTransaction> failures = new HashMap<>();
    @Nullable Integer leaderEpoch;
    long blockedAt = NONE;
    long blockedSinceNanos;
    long reachedNanos;
    long pausedUntilNanos;

    Watch(TopicPartition partition, long now) {
      this.partition = partition;
      this.reachedNanos = now;
      this.pausedUntilNanos = now;
    }

    boolean isSettled() {
      return commits.isEmpty() && failures.isEmpty();
    }
  }

  /** A transaction that has failed, and may still be open in one partition. */
  private static final class FailedTransaction {
    final long firstOffset;
    final long failedNanos;

    /** The partition's leader epoch at some time before the transaction. */
    final @Nullable Integer leaderEpoch;

    /** One of its attempts, while it may have committed after all. */
    @Nullable AttemptId inDoubt;

    /** An offset above its records and its fillers. */
    long end = NONE;

    long endReadNanos;
    long nextRepairNanos;
    int fillers;

    FailedTransaction(
        long firstOffset, long now, @Nullable Integer leaderEpoch, @Nullable AttemptId inDoubt) {
      this.firstOffset = firstOffset;
      this.failedNanos = now;
      this.nextRepairNanos = now;
      this.leaderEpoch = leaderEpoch;
      this.inDoubt = inDoubt;
    }
  }

  private final Map<TopicPartition, Watch> watches = new HashMap<>();
  private final KafkaClients clients;
  private final TargetTopics targets;
  private final CommitLog log;
  private final PublishProblems problems;
  private final String logTopic;
  private final LongSupplier nanoClock;
  private long nextCheckNanos;

  MarkerRepair(
      KafkaClients clients,
      TargetTopics targets,
      CommitLog log,
      PublishProblems problems,
      TopicNames own,
      LongSupplier nanoClock) {
    this.clients = clients;
    this.targets = targets;
    this.log = log;
    this.problems = problems;
    this.logTopic = own.published();
    this.nanoClock = nanoClock;
    this.nextCheckNanos = nanoClock.getAsLong();
  }

  /** To be called after each transaction, however it has ended, with one of its attempts. */
  void afterTransaction(TransactionalSender sender, AttemptId attempt) {
    long now = nanoClock.getAsLong();
    TransactionalSender.Written written = sender.written();
    AttemptId inDoubt = written.ending() == Ending.IN_DOUBT ? attempt : null;
    written
        .firstOffsets()
        .forEach(
            (partition, offset) -> {
              Watch watch = watches.computeIfAbsent(partition, same -> new Watch(partition, now));
              watch.reachedNanos = now;
              if (written.ending() == Ending.COMMITTED) {
                watch.commits.put(sender, offset);
                watch.failures.remove(sender);
              } else {
                watch.failures.put(
                    sender, new FailedTransaction(offset, now, watch.leaderEpoch, inDoubt));
              }
            });
  }

  /**
   * Repairs what a producer has left open in some topics, which must be loaded and include the
   * commit log. May open a new producer.
   *
   * @return the topics to which it must not write yet
   */
  Map<String, PublishProblem> beforeTransaction(TransactionalSender sender, Set<String> topics) {
    List<Watch> failed = select(watch -> watch.failures.containsKey(sender));
    if (failed.isEmpty()) {
      return Map.of();
    }
    repair(sender, due(sender, reachable(failed, topics)));
    Map<String, PublishProblem> held = new HashMap<>();
    for (Watch watch : failed) {
      String topic = watch.partition.topic();
      // Waiting for the commit log would hold up all topics, and its reader skips fillers.
      if (watch.failures.containsKey(sender) && !topic.equals(logTopic)) {
        String cause =
            "an aborted transaction may still be open in partition " + watch.partition.partition();
        held.put(topic, new PublishProblem(topic, cause, "if this lasts, " + findHanging(watch)));
      }
    }
    return held;
  }

  /**
   * Repairs partitions that get no further records, and reports those that stay blocked. Does
   * nothing if it has run within {@link #CHECK_EVERY}.
   */
  void check() {
    long now = nanoClock.getAsLong();
    if (now - nextCheckNanos < 0) {
      return;
    }
    watches
        .values()
        .removeIf(watch -> watch.isSettled() && isOver(watch.reachedNanos, WATCHED_FOR));
    List<Watch> open =
        select(watch -> !watch.isSettled() && !isOver(watch.reachedNanos, WATCHED_FOR));
    try {
      if (!open.isEmpty()) {
        check(open);
      }
    } catch (RuntimeException e) {
      // If Kafka is down, the next record says so.
      LOG.debug("the check for dropped markers has failed", e);
    }
    problems.blocked(open.stream().map(this::blockage).filter(line -> line != null).toList());
    nextCheckNanos = nanoClock.getAsLong() + CHECK_EVERY.toNanos();
  }

  private void check(List<Watch> open) {
    Set<String> topics = new HashSet<>(Set.of(logTopic));
    open.forEach(watch -> topics.add(watch.partition.topic()));
    targets.load(topics);
    read(reachable(open, topics), CHECK_TIMEOUT);
    Set<TransactionalSender> senders = new HashSet<>();
    open.forEach(watch -> senders.addAll(watch.failures.keySet()));
    for (TransactionalSender sender : senders) {
      List<Watch> failed = select(watch -> watch.failures.containsKey(sender));
      List<Watch> due = due(sender, reachable(failed, topics));
      // Opening a producer can block while a partition of its last transaction is down.
      if (!due.isEmpty() && (sender.isOpen() || due.size() == failed.size())) {
        try {
          repair(sender, due);
        } catch (RuntimeException e) {
          sender.close();
          long retry = nanoClock.getAsLong() + LONGEST_WAIT.toNanos();
          failures(sender, due).forEach(failure -> failure.nextRepairNanos = retry);
          throw e;
        }
      }
    }
  }

  private void repair(TransactionalSender sender, List<Watch> due) {
    // This ends the failed transaction, so each marker has been written or dropped afterwards.
    sender.open();
    List<Watch> answered = awaitMarkers(sender, due);
    lookUpDoubts(sender);
    List<Watch> hanging = new ArrayList<>();
    for (Watch watch : answered) {
      FailedTransaction failure = watch.failures.get(sender);
      if (failure == null || failure.inDoubt != null) {
        continue;
      }
      Long commit = watch.commits.get(sender);
      Duration pause = CHECK_EVERY.multipliedBy(1L << Math.min(failure.fillers, MAX_DOUBLINGS));
      failure.nextRepairNanos = nanoClock.getAsLong() + pause.toNanos();
      if (commit == null) {
        failure.fillers++;
        failure.end = NONE;
        hanging.add(watch);
      } else if (commit == watch.blockedAt || isOver(failure.endReadNanos, LONGEST_WAIT)) {
        // Only a commit is safe now. At worst it reveals aborted records, which then arrive twice.
        LOG.warn(
            "a commit may lack its marker in {}, so nothing is aborted there", watch.partition);
        watch.failures.remove(sender);
      }
    }
    if (!hanging.isEmpty()) {
      List<TopicPartition> partitions = hanging.stream().map(watch -> watch.partition).toList();
      LOG.info("aborting a filler in {}, where a failed transaction may be open", partitions);
      sender.abortFillers(partitions);
      awaitMarkers(sender, hanging);
    }
  }

  /** Returns the partitions that have answered, and in which the failure may still be open. */
  private List<Watch> awaitMarkers(TransactionalSender sender, List<Watch> partitions) {
    boolean first = failures(sender, partitions).stream().anyMatch(failure -> failure.end == NONE);
    List<Watch> open = partitions;
    for (int reading = 0; reading < (first ? READINGS : 1) && !open.isEmpty(); reading++) {
      if (reading > 0) {
        LockSupport.parkNanos(READING_PAUSE.toNanos());
      }
      open =
          read(open, REPAIR_TIMEOUT).stream().filter(w -> w.failures.containsKey(sender)).toList();
    }
    return open;
  }

  /**
   * Must run before the producer's next transaction, which may commit the same attempts. A
   * transaction that can't be looked up counts as committed, so it is never aborted.
   */
  private void lookUpDoubts(TransactionalSender sender) {
    if (targets.refusal(logTopic) != null) {
      return;
    }
    Map<AttemptId, Boolean> aborted = new HashMap<>();
    List<Watch> failed = select(watch -> watch.failures.containsKey(sender));
    try {
      for (FailedTransaction failure : failures(sender, failed)) {
        if (failure.inDoubt != null) {
          aborted.computeIfAbsent(failure.inDoubt, id -> wasAborted(id, failure.failedNanos));
        }
      }
    } finally {
      for (Watch watch : failed) {
        FailedTransaction failure = watch.failures.get(sender);
        if (failure != null && failure.inDoubt != null) {
          if (!aborted.getOrDefault(failure.inDoubt, false)) {
            watch.failures.remove(sender);
            watch.commits.put(sender, failure.firstOffset);
          }
          failure.inDoubt = null;
        }
      }
    }
  }

  private boolean wasAborted(AttemptId attempt, long failedNanos) {
    CommitLog.Committed found = log.search(Set.of(attempt));
    Duration keptFor = found.keptFor();
    return found.attempts().isEmpty() && (keptFor == null || !isOver(failedNanos, keptFor));
  }

  /** Forgets the transactions that have ended. Returns the partitions that have answered. */
  private List<Watch> read(List<Watch> partitions, Duration timeout) {
    Map<TopicPartition, PartitionEnds> answers =
        PartitionEnds.read(
            clients.admin(), partitions.stream().map(watch -> watch.partition).toList(), timeout);
    long now = nanoClock.getAsLong();
    List<Watch> answered = new ArrayList<>();
    for (Watch watch : partitions) {
      PartitionEnds ends = answers.get(watch.partition);
      if (ends == null) {
        watch.pausedUntilNanos = now + PAUSE_AFTER_TIMEOUT.toNanos();
        continue;
      }
      answered.add(watch);
      long blockedAt = ends.hasOpenTransaction() ? ends.stable() : NONE;
      if (blockedAt != watch.blockedAt) {
        watch.blockedAt = blockedAt;
        watch.blockedSinceNanos = now;
      }
      watch.reachedNanos = now;
      watch.leaderEpoch = ends.leaderEpoch();
      watch.commits.values().removeIf(first -> blockedAt == NONE || blockedAt > first);
      watch.failures.entrySet().removeIf(one -> hasEnded(one.getKey(), one.getValue(), ends, now));
    }
    return answered;
  }

  private static boolean hasEnded(
      TransactionalSender sender, FailedTransaction failure, PartitionEnds ends, long now) {
    if (failure.end == NONE) {
      failure.end = ends.log();
      failure.endReadNanos = now;
    }
    // A partition that has kept its leader has got its marker. So the long transactions of other
    // producers don't hold up a topic after each refused record. A filler needs the stricter proof.
    boolean keptLeader =
        failure.leaderEpoch != null && failure.leaderEpoch.equals(ends.leaderEpoch());
    return !ends.hasOpenTransaction()
        || ends.stable() >= failure.end
        || (keptLeader && sender.isOpen() && failure.fillers == 0);
  }

  /** The ledger's problems() reads this form. Null unless the partition's readers are blocked. */
  private @Nullable String blockage(Watch watch) {
    if (watch.isSettled() || watch.blockedAt == NONE || isOver(watch.reachedNanos, LONGEST_WAIT)) {
      return null;
    }
    long blockedNanos = watch.reachedNanos - watch.blockedSinceNanos;
    String start =
        "an open Kafka transaction blocks %s at offset %d: "
            .formatted(watch.partition, watch.blockedAt);
    if (watch.commits.containsValue(watch.blockedAt)) {
      return blockedNanos < LATE_MARKER.toNanos()
          ? null
          : start
              + "Kafka has dropped the marker of a commit, and an abort would discard its records;"
              + " to fix it: keep this dispatcher running, and publish records to that partition";
    }
    Duration limit = watch.failures.isEmpty() ? LONGEST_TRANSACTION : LONGEST_WAIT;
    return blockedNanos < limit.toNanos()
        ? null
        : start + "this dispatcher can't end it; to fix it: " + findHanging(watch);
  }

  private String findHanging(Watch watch) {
    return "kafka-transactions.sh --bootstrap-server %s find-hanging --topic %s --partition %d"
        .formatted(
            clients.bootstrapServers(), watch.partition.topic(), watch.partition.partition());
  }

  private List<Watch> select(Predicate<Watch> wanted) {
    return watches.values().stream().filter(wanted).toList();
  }

  /** Asking the others would hold up the publisher until the timeout. */
  private List<Watch> reachable(List<Watch> partitions, Set<String> loaded) {
    long now = nanoClock.getAsLong();
    Set<String> working =
        loaded.stream().filter(topic -> targets.refusal(topic) == null).collect(Collectors.toSet());
    return partitions.stream()
        .filter(watch -> working.contains(watch.partition.topic()))
        .filter(watch -> now - watch.pausedUntilNanos >= 0)
        .toList();
  }

  private List<Watch> due(TransactionalSender sender, List<Watch> partitions) {
    long now = nanoClock.getAsLong();
    return partitions.stream()
        .filter(
            watch -> {
              FailedTransaction failure = watch.failures.get(sender);
              return failure != null && now - failure.nextRepairNanos >= 0;
            })
        .toList();
  }

  private static List<FailedTransaction> failures(
      TransactionalSender sender, Collection<Watch> partitions) {
    return partitions.stream()
        .map(watch -> watch.failures.get(sender))
        .filter(failure -> failure != null)
        .toList();
  }

  private boolean isOver(long sinceNanos, Duration time) {
    return Duration.ofNanos(nanoClock.getAsLong() - sinceNanos).compareTo(time) >= 0;
  }
}
