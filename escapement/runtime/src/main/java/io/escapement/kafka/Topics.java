package io.escapement.kafka;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.RecordEnvelope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;

/** Creates the topics that Escapement needs. Existing topics are never changed. */
public final class Topics {

  private static final Duration RETENTION = Duration.ofDays(7);
  private static final Duration DEAD_LETTER_RETENTION = Duration.ofDays(30);

  private static final Duration LATEST_RETENTION = Duration.ofDays(1);

  /** Dispatchers load due tasks from the ledger, so they don't need older hints. */
  private static final Duration HINT_RETENTION = Duration.ofHours(1);

  private static final Duration HINT_SEGMENT = Duration.ofMinutes(15);

  /** A queue has no use for more partitions. */
  private static final int SLOTS = 256;

  /** Kafka's default for max.message.bytes. */
  private static final int DEFAULT_MESSAGE_BYTES = 1_048_588;

  /** Space for the key, the headers and the reason of a dead letter. */
  public static final int DEAD_LETTER_EXTRA_BYTES = RecordEnvelope.MAX_BYTES + 16 * 1024;

  private final Cluster cluster;
  private final TopicNames names;
  private final int partitions;
  private final short replication;

  public Topics(Cluster cluster, Config config) {
    this.cluster = cluster;
    this.names = config.topics();
    this.partitions = config.number(Key.TOPICS_PARTITIONS);
    this.replication = (short) config.number(Key.TOPICS_REPLICATION);
  }

  /**
   * An existing topic.
   *
   * @param created whether it is new
   */
  public record Present(String topic, int partitions, boolean created) {}

  /**
   * Creates missing topics.
   *
   * @param queues get a dispatch topic each
   * @param tenants get a requests topic of their own
   * @param maxPayloadBytes must fit into requests and dead letters
   */
  public List<Present> create(
      Collection<String> queues, Collection<String> tenants, int maxPayloadBytes) {
    Map<String, NewTopic> needed = needed(queues, tenants, maxPayloadBytes);
    Map<String, TopicDescription> existing = cluster.describe(needed.keySet());
    List<Present> present = new ArrayList<>();
    needed.forEach(
        (name, topic) -> {
          TopicDescription found = existing.get(name);
          present.add(
              found == null
                  ? new Present(name, topic.numPartitions(), cluster.create(topic))
                  : new Present(name, found.partitions().size(), false));
        });
    cluster.awaitVisible(needed.keySet());
    requireCompaction(names.relayPosition());
    return present;
  }

  /** Throws a {@link KafkaUnavailableException} if a topic is missing or no broker answers. */
  public static void require(Config config, Collection<String> topics) {
    Set<String> missing = new TreeSet<>(topics);
    try (Cluster cluster = Cluster.connect(config)) {
      missing.removeAll(cluster.describe(topics).keySet());
    }
    if (!missing.isEmpty()) {
      throw new KafkaUnavailableException(
          "Kafka has no topic "
              + String.join(", ", missing)
              + "; create what is missing with: escapement migrate (or correct topics.prefix)");
    }
  }

  /**
   * Creates the missing dispatch topics of queues that an application has declared. Applications
   * seldom set {@code topics.partitions} and {@code topics.replication}, so the default is what the
   * installation's topics have. If none of those is visible, the prefix may be wrong, and nothing
   * is created.
   *
   * @throws KafkaUnavailableException if Kafka refuses
   */
  public static void createDispatch(Config config, Collection<String> queues) {
    TopicNames names = config.topics();
    List<String> models = List.of(names.dispatch("default"), names.receipts(), names.requests());
    Set<String> missing = new TreeSet<>(queues.stream().map(names::dispatch).toList());
    try (Cluster cluster = Cluster.connect(config)) {
      missing.removeAll(cluster.topics());
      if (missing.isEmpty()) {
        return;
      }
      Map<String, TopicDescription> existing = cluster.describe(models);
      Optional<TopicDescription> model =
          models.stream().filter(existing::containsKey).map(existing::get).findFirst();
      if (model.isPresent()) {
        missing.forEach(name -> createLike(model.get(), name, cluster, config));
        cluster.awaitVisible(missing);
      }
    }
  }

  private static void createLike(
      TopicDescription model, String name, Cluster cluster, Config config) {
    int partitions =
        config.isDefault(Key.TOPICS_PARTITIONS)
            ? Math.min(model.partitions().size(), SLOTS)
            : config.number(Key.TOPICS_PARTITIONS);
    int replicas =
        config.isDefault(Key.TOPICS_REPLICATION)
            ? model.partitions().stream().mapToInt(one -> one.replicas().size()).min().orElse(1)
            : config.number(Key.TOPICS_REPLICATION);
    try {
      cluster.create(new NewTopic(name, partitions, (short) replicas).configs(hints()));
    } catch (KafkaUnavailableException e) {
      throw new KafkaUnavailableException(
          "can't create the topic %s: %s; or let an administrator create it with: escapement migrate"
              .formatted(name, e.getMessage()),
          e);
    }
  }

  private Map<String, NewTopic> needed(
      Collection<String> queues, Collection<String> tenants, int maxPayloadBytes) {
    Map<String, NewTopic> needed = new LinkedHashMap<>();
    Map<String, String> requests = uncompressed(withPayload(RETENTION, maxPayloadBytes));
    add(needed, names.requests(), partitions, requests);
    tenants.forEach(tenant -> add(needed, names.tenantRequests(tenant), partitions, requests));
    // One partition, so that commands are executed in the order in which they were sent.
    add(needed, names.commands(), 1, uncompressed(withRetention(RETENTION)));
    add(needed, names.receipts(), partitions, asSent(withRetention(RETENTION)));
    add(needed, names.outcomes(), partitions, asSent(withRetention(RETENTION)));
    add(
        needed,
        names.deadLetters(),
        partitions,
        asSent(withPayload(DEAD_LETTER_RETENTION, maxPayloadBytes)));
    new TreeSet<>(queues).forEach(queue -> add(needed, names.dispatch(queue), partitions, hints()));
    Map<String, String> latest = asSent(compacted());
    // Tenants that are no longer active disappear.
    latest.put("cleanup.policy", "compact,delete");
    latest.put("retention.ms", Long.toString(LATEST_RETENTION.toMillis()));
    for (String topic : List.of(names.budgets(), names.pressure(), names.rates())) {
      add(needed, topic, partitions, latest);
    }
    add(needed, names.relayPosition(), 1, compacted());
    return needed;
  }

  private void add(
      Map<String, NewTopic> topics, String name, int count, Map<String, String> configs) {
    topics.put(name, new NewTopic(name, count, replication).configs(configs));
  }

  private static Map<String, String> hints() {
    Map<String, String> hints = withRetention(HINT_RETENTION);
    // Kafka deletes whole segments only.
    hints.put("segment.ms", Long.toString(HINT_SEGMENT.toMillis()));
    return hints;
  }

  /** The same keys are written again and again: small segments are compacted in time. */
  private static Map<String, String> compacted() {
    return new HashMap<>(
        Map.of(
            "cleanup.policy", "compact",
            "segment.bytes", "16777216",
            "segment.ms", "600000",
            "min.cleanable.dirty.ratio", "0.1"));
  }

  private static Map<String, String> withRetention(Duration retention) {
    return new HashMap<>(
        Map.of("cleanup.policy", "delete", "retention.ms", Long.toString(retention.toMillis())));
  }

  /** The broker unpacks the records, so that its size limit holds for what ingest has to read. */
  private static Map<String, String> uncompressed(Map<String, String> configs) {
    configs.put("compression.type", "uncompressed");
    return configs;
  }

  /** The broker's default may be a compression that some clients can't read. */
  private static Map<String, String> asSent(Map<String, String> configs) {
    configs.put("compression.type", "producer");
    return configs;
  }

  private static Map<String, String> withPayload(Duration retention, int maxPayloadBytes) {
    Map<String, String> configs = withRetention(retention);
    int largest = maxPayloadBytes + DEAD_LETTER_EXTRA_BYTES;
    if (largest > DEFAULT_MESSAGE_BYTES) {
      configs.put("max.message.bytes", Integer.toString(largest));
    }
    return configs;
  }

  private void requireCompaction(String topic) {
    for (TopicFacts facts : cluster.facts(List.of(topic)).values()) {
      if (!facts.cleanupPolicy().equals("compact")) {
        throw new KafkaUnavailableException(
            "topic %s has cleanup.policy=%s and would lose the relay's position; set it to compact"
                .formatted(topic, facts.cleanupPolicy()));
      }
    }
  }
}
