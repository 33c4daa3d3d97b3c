package io.escapement.ingest;

import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.AdmissionBatch;
import java.time.Duration;
import java.util.Set;

/**
 * The settings of one consumer. Kafka's address is in the client properties, the limits are in the
 * ledger.
 *
 * @param group the consumer group; processes of one group share the partitions
 * @param batchRecords most records in one batch, 1 to {@link AdmissionBatch#MAX_SUBMISSIONS}; a
 *     larger batch costs less for each record and locks the budgets longer (default 500)
 * @param holdTopics the requests topics whose partitions wait while a budget is full; on the others
 *     records are refused. For room in a tenant's budget only that tenant's own topic waits
 *     (default none). The delayed topics always wait for the ledger's budget, and for a tenant's if
 *     they are named
 * @param kafkaTimeout for requests to Kafka besides polling (default 10 s)
 */
public record IngestConfig(
    String group, int batchRecords, Set<String> holdTopics, Duration kafkaTimeout) {

  public IngestConfig {
    holdTopics = Set.copyOf(holdTopics);
    if (batchRecords < 1 || batchRecords > AdmissionBatch.MAX_SUBMISSIONS) {
      throw new IllegalArgumentException(
          "ingest.batch is "
              + batchRecords
              + "; it must be 1 to "
              + AdmissionBatch.MAX_SUBMISSIONS);
    }
  }

  /** The defaults for requests; the group is named after the topics' prefix. */
  public static IngestConfig of(TopicNames topics) {
    return new IngestConfig(topics.prefix() + "-ingest", 500, Set.of(), Duration.ofSeconds(10));
  }

  /** The defaults for commands: one in a batch, and nothing waits for room. */
  public static IngestConfig ofCommands(TopicNames topics) {
    return new IngestConfig(topics.prefix() + "-commands", 1, Set.of(), Duration.ofSeconds(10));
  }

  public IngestConfig withBatchRecords(int records) {
    return new IngestConfig(group, records, holdTopics, kafkaTimeout);
  }

  public IngestConfig withHoldTopics(Set<String> topics) {
    return new IngestConfig(group, batchRecords, topics, kafkaTimeout);
  }
}
