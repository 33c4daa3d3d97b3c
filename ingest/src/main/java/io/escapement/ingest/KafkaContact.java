package io.escapement.ingest;

import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.operations.ProgressWatch;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Finds out whether a consumer has lost the brokers or its group. Its polls do not fail then: they
 * return nothing, as if the topics were idle. {@link #trouble} is for any thread, the rest for the
 * consumer's.
 */
final class KafkaContact {

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * After this time without a response, the brokers are probed. Silence alone proves no outage,
   * because a member that waits for a rebalance gets no responses either.
   */
  private static final Duration SILENCE = Duration.ofSeconds(10);

  private static final Duration PROBE_LIMIT = Duration.ofSeconds(5);

  /** Longer than a rebalance waits for a killed member with Kafka's default settings. */
  private static final Duration WITHOUT_GROUP = Duration.ofSeconds(60);

  private final Consumer<?, ?> consumer;
  private final String group;
  private final LongSupplier nanoClock;
  private final ProgressWatch responses;
  private final ProgressWatch heartbeats;
  private long checkedNanos;
  private volatile Optional<String> trouble = Optional.empty();

  KafkaContact(Consumer<?, ?> consumer, String group, LongSupplier nanoClock) {
    this.consumer = consumer;
    this.group = group;
    this.nanoClock = nanoClock;
    this.responses = new ProgressWatch(SILENCE, nanoClock);
    this.heartbeats = new ProgressWatch(WITHOUT_GROUP, nanoClock);
    this.checkedNanos = nanoClock.getAsLong() - INTERVAL.toNanos();
  }

  /** Waits for some seconds if Kafka is silent. */
  void check(boolean subscribed) {
    if (nanoClock.getAsLong() - checkedNanos < INTERVAL.toNanos()) {
      return;
    }
    boolean withoutGroup = heartbeats.isStalled(subscribed, count("heartbeat-total"));
    if (responses.isStalled(subscribed, count("response-total")) && !answers()) {
      trouble = Optional.of(ProcessReport.KAFKA_AWAY + ": no requests are read");
    } else if (withoutGroup) {
      trouble =
          Optional.of(
              ("Kafka has not let this process join the consumer group %s for a minute; check that"
                      + " the topic __consumer_offsets has enough brokers in sync")
                  .formatted(group));
    } else {
      trouble = Optional.empty();
    }
    checkedNanos = nanoClock.getAsLong();
  }

  Optional<String> trouble() {
    return trouble;
  }

  private boolean answers() {
    try {
      consumer.listTopics(PROBE_LIMIT);
      return true;
    } catch (TimeoutException e) {
      return false;
    }
  }

  private long count(String metric) {
    return consumer.metrics().entrySet().stream()
        .filter(one -> one.getKey().name().equals(metric))
        .mapToLong(one -> ((Number) one.getValue().metricValue()).longValue())
        .sum();
  }
}
