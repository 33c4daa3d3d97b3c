package io.escapement.kafka;

import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A topic as Escapement wants it.
 *
 * @param required settings without which records would be lost or refused
 * @param tuning settings that are left out where Kafka refuses them
 */
public record TopicPlan(
    String name, int partitions, Map<String, String> required, Map<String, String> tuning) {

  private static final Duration RETENTION = Duration.ofDays(7);
  private static final Duration DEAD_LETTER_RETENTION = Duration.ofDays(30);
  private static final Duration LATEST_RETENTION = Duration.ofDays(1);

  /** Dispatchers load due tasks from the ledger, so they don't need older hints. */
  private static final Duration HINT_RETENTION = Duration.ofHours(1);

  private static final Duration HINT_SEGMENT = Duration.ofMinutes(15);

  /** A window of the rates, its grace period, and the day that Kafka Streams adds. */
  private static final Duration WINDOW_RETENTION = Duration.ofDays(1).plusMinutes(11);

  /** Kafka's default for max.message.bytes. */
  private static final int DEFAULT_MESSAGE_BYTES = 1_048_588;

  private static final String COMPRESSION = "compression.type";

  /**
   * The broker decompresses the records, so that its size limit applies to the uncompressed size.
   */
  private static final String UNPACKED = "uncompressed";

  /** The broker's default may be a compression that some clients can't read. */
  private static final String AS_SENT = "producer";

  /** The topics that {@code migrate} creates. */
  public static List<TopicPlan> installation(
      TopicNames names,
      int partitions,
      Collection<String> queues,
      Collection<String> tenants,
      int maxPayloadBytes) {
    List<TopicPlan> all = new ArrayList<>();
    List<String> requests = new ArrayList<>(List.of(names.requests(), names.delayed()));
    tenants.stream().distinct().map(names::tenantRequests).forEach(requests::add);
    for (String topic : requests) {
      all.add(
          log(topic, partitions, RETENTION).fitting(maxPayloadBytes).tuned(COMPRESSION, UNPACKED));
    }
    // A delay counts from the timestamp, which a producer may have copied from an older record.
    all.add(
        log(names.later(), partitions, RETENTION)
            .fitting(maxPayloadBytes)
            .tuned(COMPRESSION, UNPACKED)
            .tuned("message.timestamp.type", "LogAppendTime"));
    // One partition, so that commands are executed in the order in which they were sent.
    all.add(log(names.commands(), 1, RETENTION).tuned(COMPRESSION, UNPACKED));
    all.add(log(names.receipts(), partitions, RETENTION).tuned(COMPRESSION, AS_SENT));
    all.add(log(names.outcomes(), partitions, RETENTION).tuned(COMPRESSION, AS_SENT));
    all.add(
        log(names.deadLetters(), partitions, DEAD_LETTER_RETENTION)
            .fitting(maxPayloadBytes)
            .tuned(COMPRESSION, AS_SENT));
    new TreeSet<>(queues).forEach(queue -> all.add(hints(names.dispatch(queue), partitions)));
    for (String topic : List.of(names.budgets(), names.pressure(), names.rates())) {
      // Tenants that are no longer active disappear.
      all.add(
          cleaned(topic, partitions, "compact,delete")
              .retained(LATEST_RETENTION)
              .compactedEarly()
              .tuned(COMPRESSION, AS_SENT));
    }
    all.add(
        log(names.published(), 1, RETENTION)
            .tuned("message.timestamp.type", "CreateTime")
            .tuned("retention.bytes", "-1"));
    all.add(cleaned(names.relayPosition(), 1, "compact").compactedEarly());
    return all;
  }

  static TopicPlan hints(String name, int partitions) {
    // Kafka deletes whole segments only.
    return log(name, partitions, HINT_RETENTION)
        .tuned("segment.ms", Long.toString(HINT_SEGMENT.toMillis()));
  }

  /**
   * The internal topics of the views, as Kafka Streams would create them.
   *
   * @param budgets the number of partitions of that topic
   * @param events that of receipts or outcomes, whichever has more
   */
  public static List<TopicPlan> views(TopicNames names, int budgets, int events) {
    String prefix = names.prefix() + "-views-";
    return List.of(
            cleaned(prefix + "pressure-changelog", budgets, "compact"),
            cleaned(prefix + "counts-changelog", events, "compact"),
            cleaned(prefix + "newest-changelog", events, "compact"),
            cleaned(prefix + "rates-changelog", events, "compact,delete")
                .retained(WINDOW_RETENTION),
            // The views delete what they have read.
            cleaned(prefix + "rates-repartition", events, "delete")
                .requiring("retention.ms", "-1")
                .tuned("segment.bytes", "52428800"))
        .stream()
        .map(plan -> plan.tuned("message.timestamp.type", "CreateTime"))
        .toList();
  }

  /** The names of {@link #views}. */
  public static List<String> viewsTopics(TopicNames names) {
    return views(names, 1, 1).stream().map(TopicPlan::name).toList();
  }

  private static TopicPlan log(String name, int partitions, Duration retention) {
    return cleaned(name, partitions, "delete").retained(retention);
  }

  private static TopicPlan cleaned(String name, int partitions, String policy) {
    return new TopicPlan(name, partitions, Map.of("cleanup.policy", policy), Map.of());
  }

  private TopicPlan retained(Duration retention) {
    return requiring("retention.ms", Long.toString(retention.toMillis()));
  }

  private TopicPlan fitting(int maxPayloadBytes) {
    int largest = maxPayloadBytes + Topics.DEAD_LETTER_EXTRA_BYTES;
    return largest > DEFAULT_MESSAGE_BYTES
        ? requiring("max.message.bytes", Integer.toString(largest))
        : this;
  }

  /** The same keys are written again and again: small segments are compacted in time. */
  private TopicPlan compactedEarly() {
    return tuned("segment.bytes", "16777216")
        .tuned("segment.ms", "600000")
        .tuned("min.cleanable.dirty.ratio", "0.1");
  }

  private TopicPlan requiring(String setting, String value) {
    return new TopicPlan(name, partitions, with(required, setting, value), tuning);
  }

  private TopicPlan tuned(String setting, String value) {
    return new TopicPlan(name, partitions, required, with(tuning, setting, value));
  }

  static Map<String, String> with(Map<String, String> settings, String setting, String value) {
    Map<String, String> more = new TreeMap<>(settings);
    more.put(setting, value);
    return more;
  }
}
