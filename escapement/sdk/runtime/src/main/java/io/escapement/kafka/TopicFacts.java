package io.escapement.kafka;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a topic that the doctor checks. A setting is null if Kafka does not report it:
 * services leave out those that they don't have, and all of them need DescribeConfigs.
 *
 * @param replicas of the partition that has the fewest
 * @param retentionMillis -1: no limit
 */
public record TopicFacts(
    int partitions,
    int replicas,
    @Nullable Integer minInsyncReplicas,
    @Nullable Boolean uncleanElection,
    @Nullable String cleanupPolicy,
    @Nullable String compressionType,
    @Nullable Long retentionMillis,
    @Nullable Integer maxMessageBytes,
    @Nullable String timestampType) {

  /** Reads the settings by their names in Kafka. */
  public static TopicFacts of(int partitions, int replicas, Map<String, String> settings) {
    String unclean = settings.get("unclean.leader.election.enable");
    String retention = settings.getOrDefault("retention.ms", "");
    return new TopicFacts(
        partitions,
        replicas,
        number(settings.getOrDefault("min.insync.replicas", "")),
        unclean == null ? null : Boolean.valueOf(unclean),
        settings.get("cleanup.policy"),
        settings.get("compression.type"),
        retention.matches("-?\\d{1,18}") ? Long.valueOf(retention) : null,
        number(settings.getOrDefault("max.message.bytes", "")),
        settings.get("message.timestamp.type"));
  }

  private static @Nullable Integer number(String text) {
    return text.matches("\\d{1,9}") ? Integer.valueOf(text) : null;
  }
}
