package io.escapement.ingest;

import io.escapement.ingest.partition.TopicLookup;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.CatchUpCalls;
import io.escapement.ledger.admission.CatchUpCalls.RecordSource;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * Tells the ledger up to which time the topics of delayed records are read. A record with an id is
 * not published before that, because its cancellation could be waiting in any partition.
 *
 * <p>It samples end offsets as {@link DeferredTasks} does, but for whole topics, and often only
 * while such records are due. Every process does this for all partitions.
 */
final class RecordSources implements Loop.Body {

  private static final Duration SHORT_PAUSE = Duration.ofMillis(20);

  /** While ingest is further behind than this, the samples are this far apart. */
  private static final Duration LONG_PAUSE = Duration.ofMillis(250);

  private static final Duration LAYOUT_AGE = Duration.ofSeconds(2);

  /** For each topic. With fewer samples, records are let go in larger steps. */
  private static final int MAX_SAMPLES = 1_000;

  /** The end offsets of the partitions that had records, at a time or later. */
  private record Sample(Instant at, Map<PartitionKey, Long> ends) {}

  private static final class Topic {
    final Deque<Sample> unreached = new ArrayDeque<>();
    Map<PartitionKey, Long> starts = Map.of();
    @Nullable Long describedNanos;
    @Nullable Long missingSinceNanos;
  }

  private final CatchUpCalls ledger;
  private final List<String> names;
  private final TopicLookup lookup;
  private final LongSupplier nanoClock;
  private final Map<String, Topic> topics = new HashMap<>();

  RecordSources(CatchUpCalls ledger, TopicNames names, TopicLookup lookup, LongSupplier nanoClock) {
    this.names = List.of(names.later(), names.delayed());
    this.ledger = ledger;
    this.lookup = lookup;
    this.nanoClock = nanoClock;
  }

  @Override
  public Duration runOnce() {
    Duration pause = JobWatch.SLEEP;
    KafkaException failure = null;
    for (RecordSource source : ledger.recordSources(names)) {
      Instant checkAt = source.checkAt();
      try {
        Duration next =
            checkAt.isAfter(source.clock())
                ? Duration.between(source.clock(), checkAt)
                : check(source);
        pause = Collections.min(List.of(pause, next));
      } catch (InterruptException e) {
        throw e;
      } catch (KafkaException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
    return pause;
  }

  /** Returns the pause before the next check. */
  private Duration check(RecordSource source) {
    Topic topic = topics.computeIfAbsent(source.topic(), name -> new Topic());
    Map<PartitionKey, Long> ends = ends(source.topic(), topic);
    if (ends == null) {
      return LONG_PAUSE;
    }
    Deque<Sample> unreached = topic.unreached;
    if (ledger.recordsRead(source.topic(), ends, source.clock())) {
      unreached.clear();
      return SHORT_PAUSE;
    }
    // Kafka has lost the records beyond these ends.
    while (!unreached.isEmpty() && isBeyond(unreached.getLast(), ends)) {
      unreached.removeLast();
    }
    while (!unreached.isEmpty()
        && ledger.recordsRead(
            source.topic(), unreached.getFirst().ends(), unreached.getFirst().at())) {
      unreached.removeFirst();
    }
    if (unreached.size() == MAX_SAMPLES) {
      unreached.removeLast();
    }
    unreached.add(new Sample(source.clock(), ends));
    boolean isFarBehind = unreached.getFirst().at().plus(LONG_PAUSE).isBefore(source.clock());
    return isFarBehind ? LONG_PAUSE : SHORT_PAUSE;
  }

  private static boolean isBeyond(Sample sample, Map<PartitionKey, Long> ends) {
    return sample.ends().entrySet().stream()
        .anyMatch(one -> one.getValue() > ends.getOrDefault(one.getKey(), 0L));
  }

  /**
   * Null if they can't be known now. A partition without a leader has no end that can be reached.
   */
  private @Nullable Map<PartitionKey, Long> ends(String name, Topic topic) {
    long now = nanoClock.getAsLong();
    if (topic.describedNanos == null || now - topic.describedNanos > LAYOUT_AGE.toNanos()) {
      topic.starts = lookup.starts(name);
      topic.describedNanos = now;
    }
    if (topic.starts.isEmpty()) {
      if (topic.missingSinceNanos == null) {
        topic.missingSinceNanos = now;
      }
      return now - topic.missingSinceNanos < DeferredTasks.MISSING_LIMIT.toNanos()
          ? null
          : Map.of();
    }
    topic.missingSinceNanos = null;
    Map<PartitionKey, Long> found = lookup.ends(topic.starts.keySet()).offsets();
    Map<PartitionKey, Long> ends = new HashMap<>();
    topic.starts.forEach(
        (key, start) -> {
          long end = found.getOrDefault(key, Long.MAX_VALUE);
          // An empty partition may have no position.
          if (end > start) {
            ends.put(key, end);
          }
        });
    return ends;
  }
}
