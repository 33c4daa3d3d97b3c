package io.escapement.kafka;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.RecordEnvelope;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.TopicDescription;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the topics that Escapement needs. Existing topics are never changed. */
public final class Topics {

  private static final Logger LOG = LoggerFactory.getLogger(Topics.class);

  /** A queue has no use for more partitions. */
  private static final int SLOTS = 256;

  /** Space for the key, the headers and the reason of a dead letter. */
  public static final int DEAD_LETTER_EXTRA_BYTES = RecordEnvelope.MAX_BYTES + 16 * 1024;

  private final Cluster cluster;
  private final Config config;

  public Topics(Cluster cluster, Config config) {
    this.cluster = cluster;
    this.config = config;
  }

  /**
   * An existing topic.
   *
   * @param created whether it is new
   */
  public record Present(String topic, int partitions, boolean created) {}

  /**
   * Ties the prefix to a ledger; see {@link TopicOwner}.
   *
   * @throws KafkaUnavailableException if it belongs to another, and is not to be taken over
   */
  public void claim(LedgerSettings ledger, boolean takeOver) {
    new TopicOwner(cluster, config.topics(), ledger)
        .claim(
            new TopicCreator(cluster, replication(config, TopicCreator.BROKER_DEFAULT)), takeOver);
  }

  /**
   * Creates missing topics.
   *
   * @param queues get a dispatch topic each
   * @param tenants get a requests topic of their own
   * @param maxPayloadBytes must fit into requests and dead letters
   */
  public List<Present> create(
      Collection<String> queues, Collection<String> tenants, int maxPayloadBytes) {
    List<TopicPlan> plans =
        TopicPlan.installation(
            config.topics(),
            config.number(Key.TOPICS_PARTITIONS),
            queues,
            tenants,
            maxPayloadBytes);
    Map<Boolean, List<TopicPlan>> optional =
        plans.stream()
            .collect(
                Collectors.partitioningBy(plan -> config.topics().isForPublishing(plan.name())));
    TopicCreator creator =
        new TopicCreator(cluster, replication(config, TopicCreator.BROKER_DEFAULT));
    List<Present> present = create(creator, optional.getOrDefault(false, List.of()));
    requireCompaction(config.topics().relayPosition());
    try {
      present.addAll(create(creator, optional.getOrDefault(true, List.of())));
    } catch (KafkaUnavailableException e) {
      LOG.warn(
          "only a Kafka channel needs the topics {}, {} and {}, which may be missing: {}",
          config.topics().later(),
          config.topics().delayed(),
          config.topics().published(),
          e.getMessage());
    }
    return present;
  }

  private List<Present> create(TopicCreator creator, List<TopicPlan> plans) {
    List<String> names = plans.stream().map(TopicPlan::name).toList();
    Cluster.Described described = cluster.describe(names);
    if (!described.hidden().isEmpty()) {
      throw new KafkaUnavailableException(
          ClusterFailures.denial("Describe", "topic " + String.join(", ", described.hidden())));
    }
    List<Present> present = new ArrayList<>();
    for (TopicPlan plan : plans) {
      TopicDescription found = described.existing().get(plan.name());
      present.add(
          found == null
              ? new Present(plan.name(), plan.partitions(), creator.create(plan))
              : new Present(plan.name(), found.partitions().size(), false));
    }
    cluster.awaitVisible(names);
    return present;
  }

  /**
   * Throws a {@link KafkaUnavailableException} if a topic is missing or no broker answers. Whether
   * this user may see and use the topics is another check.
   */
  public static void require(Config config, Collection<String> topics) {
    Set<String> missing;
    try (Cluster cluster = Cluster.connect(config)) {
      missing = cluster.describe(topics).missing();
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
    try (Cluster cluster = Cluster.connect(config)) {
      Set<String> missing =
          cluster.describe(queues.stream().map(names::dispatch).toList()).missing();
      if (missing.isEmpty()) {
        return;
      }
      Map<String, TopicDescription> existing = cluster.describe(models).existing();
      Optional<TopicDescription> model =
          models.stream().filter(existing::containsKey).map(existing::get).findFirst();
      if (model.isEmpty()) {
        return;
      }
      int partitions =
          config.isDefault(Key.TOPICS_PARTITIONS)
              ? Math.min(model.get().partitions().size(), SLOTS)
              : config.number(Key.TOPICS_PARTITIONS);
      new Topics(cluster, config)
          .createLike(
              model.get(),
              missing.stream().map(name -> TopicPlan.hints(name, partitions)).toList(),
              "let an administrator create it with: escapement migrate");
    }
  }

  /**
   * Creates the missing internal topics of the views, by default with the replicas of the receipts.
   * Kafka Streams would do it, but fails where one of its settings is refused.
   *
   * @throws KafkaUnavailableException if Kafka refuses
   */
  public static void createForViews(Config config) {
    TopicNames names = config.topics();
    try (Cluster cluster = Cluster.connect(config)) {
      Set<String> missing = cluster.describe(TopicPlan.viewsTopics(names)).missing();
      Map<String, TopicDescription> sources =
          cluster.describe(List.of(names.budgets(), names.receipts(), names.outcomes())).existing();
      if (missing.isEmpty() || sources.size() < 3) {
        return;
      }
      int budgets = partitions(sources, names.budgets());
      int events =
          Math.max(partitions(sources, names.receipts()), partitions(sources, names.outcomes()));
      new Topics(cluster, config)
          .createLike(
              Objects.requireNonNull(sources.get(names.receipts())),
              TopicPlan.views(names, budgets, events).stream()
                  .filter(plan -> missing.contains(plan.name()))
                  .toList(),
              "let an administrator create the topics that docs/reference/views.md lists");
    }
  }

  /** Creates a topic with one partition and the broker's settings, unless it exists. */
  public void createPlain(String name) {
    new TopicCreator(cluster, TopicCreator.BROKER_DEFAULT)
        .create(new TopicPlan(name, 1, Map.of(), Map.of()));
  }

  private static int partitions(Map<String, TopicDescription> topics, String name) {
    return Objects.requireNonNull(topics.get(name)).partitions().size();
  }

  private void createLike(TopicDescription model, List<TopicPlan> plans, String alternative) {
    TopicCreator creator = new TopicCreator(cluster, replication(config, Cluster.replicas(model)));
    for (TopicPlan plan : plans) {
      try {
        creator.create(plan);
      } catch (KafkaUnavailableException e) {
        throw new KafkaUnavailableException(
            "can't create the topic %s: %s; or %s"
                .formatted(plan.name(), e.getMessage(), alternative),
            e);
      }
    }
    cluster.awaitVisible(plans.stream().map(TopicPlan::name).toList());
  }

  private static int replication(Config config, int otherwise) {
    int replication = config.number(Key.TOPICS_REPLICATION);
    if (replication > 0 && !config.isDefault(Key.TOPICS_REPLICATION)) {
      return replication;
    }
    return otherwise > 0 ? otherwise : TopicCreator.BROKER_DEFAULT;
  }

  private void requireCompaction(String topic) {
    for (TopicFacts facts : cluster.facts(List.of(topic)).values()) {
      String policy = facts.cleanupPolicy();
      if (policy != null && !policy.equals("compact")) {
        throw new KafkaUnavailableException(
            "topic %s has cleanup.policy=%s and would lose the relay's position; set it to compact"
                .formatted(topic, policy));
      }
    }
  }
}
