package io.escapement.doctor;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.TopicOwner;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.TopicNames;
import java.util.List;
import java.util.Optional;

/** Checks which topics ingest may read, and hold. */
public final class IngestRules {

  private IngestRules() {}

  /** What is wrong with {@code ingest.hold-topics}, and the fix. */
  public static Optional<String> holdTopicsFault(Config config) {
    TopicNames topics = config.topics();
    String tenants = topics.tenantRequests("");
    return config.names(Key.INGEST_HOLD_TOPICS).stream()
        .filter(
            topic ->
                !topic.equals(topics.requests())
                    && !topic.startsWith(tenants)
                    && !topics.hasDelayedRecords(topic))
        .findFirst()
        .map(
            topic ->
                "%s contains '%s', which is not a requests topic; use %s, %s, %s or topics that begin with %s"
                    .formatted(
                        config.describe(Key.INGEST_HOLD_TOPICS),
                        topic,
                        topics.requests(),
                        topics.later(),
                        topics.delayed(),
                        tenants));
  }

  static List<Finding> checkSettings(Config config) {
    Findings found = new Findings().about("settings", AffectedPart.INGEST);
    holdTopicsFault(config).ifPresent(fault -> found.error("%s", fault));
    return found.all();
  }

  static List<Finding> checkOwner(Config config, LedgerSettings ledger) {
    Findings found = new Findings().about("topics.prefix");
    try (Cluster cluster = Cluster.connect(config)) {
      new TopicOwner(cluster, config.topics(), ledger)
          .conflict()
          .ifPresent(why -> found.error("%s", why));
    }
    return found.all();
  }
}
