package io.escapement.doctor;

import io.escapement.config.Config;
import io.escapement.kafka.Cluster;
import java.util.List;
import java.util.OptionalInt;

/**
 * Warns of Kafka releases with known faults. Brokers don't report their release, so it is derived
 * from the highest {@code metadata.version} that they support.
 */
final class KafkaVersionRules {

  // The first level of each release, as in Kafka's MetadataVersion.
  private static final int KAFKA_3_7 = 15;
  private static final int KAFKA_4_3 = 30;
  private static final int KAFKA_4_4 = 31;
  private static final int KAFKA_4_5 = 34;

  private KafkaVersionRules() {}

  /** {@code publishes} says whether a Kafka channel is defined. */
  static List<Finding> check(Config config, boolean publishes) {
    try (Cluster cluster = Cluster.connect(config)) {
      return check(cluster.releaseLevel(), cluster.brokers(), publishes);
    }
  }

  static List<Finding> check(OptionalInt releaseLevel, int brokers, boolean publishes) {
    if (releaseLevel.isEmpty()) {
      return List.of();
    }
    int level = releaseLevel.getAsInt();
    Findings found = new Findings();
    if (level < KAFKA_3_7) {
      found
          .about("Kafka")
          .warning("a broker is older than 3.7, the oldest supported version; upgrade the brokers");
    } else if (level >= KAFKA_4_3 && level < KAFKA_4_5 && publishes && brokers > 1) {
      found
          .about("Kafka", AffectedPart.DISPATCHER)
          .warning(
              "version %s can drop the transaction marker of a partition without a leader, which"
                  + " blocks its readers and may need an operator; give the topics of Kafka channels"
                  + " three replicas and min.insync.replicas=2",
              level < KAFKA_4_4 ? "4.3" : "4.4");
    }
    return found.all();
  }
}
