package io.escapement.relay;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers from one term to the next what Kafka has refused, so that one kind's or tenant's
 * records do not stop the events of all others.
 *
 * <p>A dispatch topic may be missing, or denied to the relay. Its hints are left out until the
 * topic takes them: dispatchers find the tasks without them. Thread-safe.
 */
final class Refusals {

  private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(5);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(5);

  private record Pause(long sinceNanos, Duration length) {}

  private record SizeLimit(long sinceNanos, int bytes) {}

  private final Map<String, Pause> pauses = new ConcurrentHashMap<>();
  private final LongSupplier nanoClock;
  private final AtomicLong skippedHints = new AtomicLong();
  private final Map<String, SizeLimit> sizeLimits = new ConcurrentHashMap<>();

  Refusals(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Leaves out the hints for a topic; each time for longer, until {@link #accepted}. */
  void refuse(String topic, String why) {
    Pause before = pauses.get(topic);
    Duration length = before == null ? FIRST_PAUSE : before.length().multipliedBy(2);
    if (before == null) {
      LOG.warn(
          "no dispatch hints for the Kafka topic '{}', so dispatchers start its tasks late (workers need no hints): {}",
          topic,
          why);
    }
    pauses.put(
        topic,
        new Pause(
            nanoClock.getAsLong(), length.compareTo(LONGEST_PAUSE) > 0 ? LONGEST_PAUSE : length));
  }

  /** Whether the hints for a topic are to be left out now. */
  boolean isPaused(String topic) {
    Pause pause = pauses.get(topic);
    return pause != null && nanoClock.getAsLong() - pause.sinceNanos() < pause.length().toNanos();
  }

  /** Whether hints for a topic were left out since it last took any. */
  boolean hasGap(String topic) {
    return pauses.containsKey(topic);
  }

  void accepted(String topic) {
    if (pauses.remove(topic) != null) {
      LOG.info("the Kafka topic '{}' takes dispatch hints again", topic);
    }
  }

  void skippedHint() {
    skippedHints.incrementAndGet();
  }

  long skippedHints() {
    return skippedHints.get();
  }

  /** A record of this size was too large. The exact limit is not known: stay below. */
  void tooLarge(String topic, int bytes) {
    sizeLimits.put(topic, new SizeLimit(nanoClock.getAsLong(), bytes - bytes / 10));
  }

  /**
   * The size from which dead letters lose their value, and outcomes their result. It is tried again
   * after a while.
   */
  int sizeLimit(String topic) {
    SizeLimit limit = sizeLimits.get(topic);
    return limit == null || nanoClock.getAsLong() - limit.sinceNanos() > LONGEST_PAUSE.toNanos()
        ? Integer.MAX_VALUE
        : limit.bytes();
  }
}
