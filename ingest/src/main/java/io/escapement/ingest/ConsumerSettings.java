package io.escapement.ingest;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;

/** The properties of ingest's Kafka consumers. */
final class ConsumerSettings {

  private static final int FETCH_BYTES = 16 * 1024 * 1024;
  private static final int PARTITION_FETCH_BYTES = 4 * 1024 * 1024;

  /** New topics of tenants are found within this time. */
  private static final Duration METADATA_AGE = Duration.ofSeconds(30);

  private ConsumerSettings() {}

  static Map<String, Object> ofGroupMember(Map<String, ?> kafka, IngestConfig config) {
    Map<String, Object> properties = common(kafka, config);
    properties.put(ConsumerConfig.GROUP_ID_CONFIG, config.group());
    // Positions come from the ledger. Kafka must never choose one.
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
    return properties;
  }

  static Map<String, Object> ofReadAhead(Map<String, ?> kafka, IngestConfig config) {
    Map<String, Object> properties = common(kafka, config);
    properties.keySet().removeIf(name -> name.startsWith("group."));
    properties.computeIfPresent(ConsumerConfig.CLIENT_ID_CONFIG, (name, id) -> id + "-ahead");
    // Skipping is safe here: the main consumer reports records that retention has deleted.
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    return properties;
  }

  private static Map<String, Object> common(Map<String, ?> kafka, IngestConfig config) {
    Map<String, Object> properties = new HashMap<>();
    properties.put(ConsumerConfig.METADATA_MAX_AGE_CONFIG, (int) METADATA_AGE.toMillis());
    properties.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
    properties.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, PARTITION_FETCH_BYTES);
    if (!"consumer"
        .equalsIgnoreCase(String.valueOf(kafka.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG)))) {
      // The newer protocol leaves these to the broker and refuses them.
      properties.put(
          ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
          CooperativeStickyAssignor.class.getName());
      // A killed process's partitions stay unassigned for this long.
      properties.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 10_000);
      properties.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, 3_000);
    }
    properties.putAll(kafka);
    properties.keySet().retainAll(ConsumerConfig.configNames());
    properties.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, config.batchRecords());
    properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    return properties;
  }
}
