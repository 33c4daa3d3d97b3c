package io.escapement.kafka;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.errors.KafkaErrors;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.SupportedVersionRange;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * An admin connection to the configured Kafka cluster.
 *
 * <p>All methods wait for an answer, at most {@code kafka.timeout}, and throw a {@link
 * KafkaUnavailableException} if there is none. Thread-safe.
 */
public final class Cluster implements AutoCloseable {

  private static final Duration VISIBLE_PAUSE = Duration.ofMillis(50);
  private static final String METADATA_VERSION = "metadata.version";

  private final ClusterFailures failures;
  private final Admin admin;
  private final Duration timeout;

  /**
   * What Kafka says about some topics.
   *
   * @param hidden those that this user may not describe; they may or may not exist
   */
  record Described(
      Map<String, TopicDescription> existing, Set<String> missing, Set<String> hidden) {}

  private Cluster(ClusterFailures failures, Admin admin, Duration timeout) {
    this.failures = failures;
    this.admin = admin;
    this.timeout = timeout;
  }

  public static Cluster connect(Config config) {
    KafkaMode.require(config, "this command");
    Duration timeout = config.time(Key.KAFKA_TIMEOUT);
    Map<String, Object> properties = new HashMap<>(config.kafkaClient());
    properties.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) timeout.toMillis());
    properties.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) timeout.toMillis());
    // Otherwise the client logs thousands of lines a second while no broker answers.
    properties.put(AdminClientConfig.METADATA_RECOVERY_STRATEGY_CONFIG, "none");
    ClusterFailures failures = new ClusterFailures(config);
    failures.requireNoUnexpectedTls();
    Admin admin;
    try {
      admin = Admin.create(properties);
    } catch (KafkaException e) {
      throw failures.ofSettings(e);
    }
    Cluster cluster = new Cluster(failures, admin, timeout);
    try {
      cluster.brokers();
    } catch (RuntimeException e) {
      cluster.close();
      throw e instanceof KafkaUnavailableException silent && isOutage(e)
          ? failures.ofSilence(silent)
          : e;
    }
    return cluster;
  }

  /**
   * Whether a failure means that no broker answers, so that the same call may succeed later. That
   * includes a name that can't be resolved: a stopped container has none.
   */
  public static boolean isOutage(Throwable failure) {
    return KafkaErrors.chain(failure).stream()
        .anyMatch(
            cause ->
                KafkaErrors.isTimeout(cause)
                    || (cause instanceof ConfigException
                        && String.valueOf(cause.getMessage()).contains("No resolvable bootstrap")));
  }

  public int brokers() {
    return await("Describe", "the cluster", admin.describeCluster().nodes()).size();
  }

  /**
   * The highest {@code metadata.version} that one of the brokers supports, which identifies its
   * release. Empty unless the cluster is Apache Kafka in KRaft mode. Needs no ACL.
   */
  public OptionalInt releaseLevel() {
    FeatureMetadata features;
    try {
      features = await("Describe", "the cluster", admin.describeFeatures().featureMetadata());
    } catch (KafkaUnavailableException e) {
      if (isOutage(e) || !(e.getCause() instanceof ApiException)) {
        throw e;
      }
      return OptionalInt.empty();
    }
    SupportedVersionRange levels = features.supportedFeatures().get(METADATA_VERSION);
    return levels != null && features.finalizedFeatures().containsKey(METADATA_VERSION)
        ? OptionalInt.of(levels.maxVersion())
        : OptionalInt.empty();
  }

  /** Returns the names of all topics that this user may see. */
  public Set<String> topics() {
    return await("Describe", "the topics", admin.listTopics().names());
  }

  /** Returns those of the topics that this user may not see, whether they exist or not. */
  public Set<String> hidden(Collection<String> topics) {
    return describe(topics).hidden();
  }

  Described describe(Collection<String> topics) {
    Described described = new Described(new HashMap<>(), new TreeSet<>(), new TreeSet<>());
    DescribeTopicsOptions options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
    admin
        .describeTopics(new TreeSet<>(topics), options)
        .topicNameValues()
        .forEach(
            (name, answer) -> {
              try {
                described.existing().put(name, await("Describe", "topic " + name, answer));
              } catch (KafkaUnavailableException e) {
                if (KafkaErrors.isDenial(e.getCause())) {
                  described.hidden().add(name);
                } else if (e.getCause() instanceof UnknownTopicOrPartitionException
                    || e.getCause() instanceof InvalidTopicException) {
                  described.missing().add(name);
                } else {
                  throw e;
                }
              }
            });
    return described;
  }

  /** Topics that don't exist or are hidden are missing in the result. */
  public Map<String, TopicFacts> facts(Collection<String> topics) {
    Map<String, TopicDescription> existing = describe(topics).existing();
    // The broker would log a request for the others as a denial.
    List<ConfigResource> readable =
        existing.values().stream()
            .filter(
                topic ->
                    Permissions.reported(
                            topic.authorizedOperations(), AclOperation.DESCRIBE_CONFIGS)
                        != Permissions.Verdict.DENIED)
            .map(topic -> resource(topic.name()))
            .toList();
    Map<ConfigResource, KafkaFuture<org.apache.kafka.clients.admin.Config>> answers =
        admin.describeConfigs(readable).values();
    Map<String, TopicFacts> facts = new HashMap<>();
    existing.forEach(
        (name, topic) -> {
          var answer = answers.get(resource(name));
          Map<String, String> settings = answer == null ? Map.of() : settings(name, answer);
          facts.put(name, TopicFacts.of(topic.partitions().size(), replicas(topic), settings));
        });
    return facts;
  }

  static ConfigResource resource(String topic) {
    return new ConfigResource(ConfigResource.Type.TOPIC, topic);
  }

  /** Of the partition that has the fewest. */
  static int replicas(TopicDescription topic) {
    return topic.partitions().stream().mapToInt(one -> one.replicas().size()).min().orElse(0);
  }

  /** Empty if Kafka does not tell them. */
  private Map<String, String> settings(
      String topic, KafkaFuture<org.apache.kafka.clients.admin.Config> answer) {
    Map<String, String> settings = new HashMap<>();
    try {
      for (ConfigEntry entry : await("DescribeConfigs", "topic " + topic, answer).entries()) {
        if (entry.value() != null) {
          settings.put(entry.name(), entry.value());
        }
      }
    } catch (KafkaUnavailableException e) {
      if (isOutage(e) || !(e.getCause() instanceof ApiException)) {
        throw e;
      }
    }
    return settings;
  }

  /** Returns the topic as Kafka would create it, with 0 replicas if it does not tell them. */
  TopicFacts validate(NewTopic topic) {
    String name = topic.name();
    CreateTopicsResult result =
        admin.createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(true));
    await("Create", "topic " + name, result.all());
    Map<String, String> settings = settings(name, result.config(name));
    int replicas =
        settings.isEmpty() ? 0 : await("Create", "topic " + name, result.replicationFactor(name));
    return TopicFacts.of(topic.numPartitions(), replicas, settings);
  }

  void create(NewTopic topic) {
    await("Create", "topic " + topic.name(), admin.createTopics(List.of(topic)).all());
  }

  /** Returns false if the cluster has no authorizer. ACLs that exist stay as they are. */
  public boolean createAcls(Collection<AclBinding> acls) {
    try {
      await("Alter", "the cluster", admin.createAcls(acls).all());
      return true;
    } catch (KafkaUnavailableException e) {
      if (e.getCause() instanceof SecurityDisabledException) {
        return false;
      }
      if (KafkaErrors.isDenial(e.getCause())) {
        throw new KafkaUnavailableException(
            "Kafka denies this user Alter on the cluster, which creating ACLs needs; use an"
                + " administrator's kafka.* settings, or give one the commands of --print",
            e);
      }
      throw e;
    }
  }

  public void deleteTopicsStartingWith(String prefix) {
    List<String> names = topics().stream().filter(name -> name.startsWith(prefix)).toList();
    await("Delete", "topics " + prefix + "*", admin.deleteTopics(names).all());
  }

  /** Waits until the broker knows topics that were just created. */
  void awaitVisible(Collection<String> topics) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (!describe(topics).missing().isEmpty()) {
      if (System.nanoTime() > deadlineNanos || Thread.currentThread().isInterrupted()) {
        throw new KafkaUnavailableException(
            "Kafka has created topics but does not list them: " + topics + "; try again");
      }
      LockSupport.parkNanos(VISIBLE_PAUSE.toNanos());
    }
  }

  Admin admin() {
    return admin;
  }

  @Override
  public void close() {
    admin.close(Duration.ofSeconds(2));
  }

  /** The operation and the resource are named if the request is denied or times out. */
  <T> T await(String operation, String resource, KafkaFuture<T> answer) {
    try {
      // Longer than the client's own timeout, whose error says more.
      return answer.get(timeout.toMillis() + 1_000, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw failures.of(operation, resource, KafkaErrors.unwrap(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KafkaUnavailableException("interrupted while waiting for Kafka", e);
    }
  }
}
