package io.escapement.kafka;

import io.escapement.config.Config;
import io.escapement.config.Key;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.TopicExistsException;

/**
 * An admin connection to the configured Kafka cluster.
 *
 * <p>All methods wait for an answer, at most {@code kafka.timeout}, and throw a {@link
 * KafkaUnavailableException} if there is none. Thread-safe.
 */
public final class Cluster implements AutoCloseable {

  private static final Duration VISIBLE_PAUSE = Duration.ofMillis(50);

  private final Config config;
  private final Admin admin;
  private final Duration timeout;

  private Cluster(Config config, Admin admin, Duration timeout) {
    this.config = config;
    this.admin = admin;
    this.timeout = timeout;
  }

  public static Cluster connect(Config config) {
    Duration timeout = config.time(Key.KAFKA_TIMEOUT);
    Map<String, Object> properties = new HashMap<>(config.kafkaClient());
    properties.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) timeout.toMillis());
    properties.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) timeout.toMillis());
    // Otherwise the client logs thousands of lines a second while no broker answers.
    properties.put(AdminClientConfig.METADATA_RECOVERY_STRATEGY_CONFIG, "none");
    Admin admin;
    try {
      admin = Admin.create(properties);
    } catch (KafkaException e) {
      throw new KafkaUnavailableException(explainInvalidSettings(config, e), e);
    }
    Cluster cluster = new Cluster(config, admin, timeout);
    try {
      cluster.brokers();
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  /**
   * Whether a failure means that no broker answers, so that the same call may succeed later. That
   * includes a name that can't be resolved: a stopped container has none.
   */
  public static boolean isOutage(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof org.apache.kafka.common.errors.TimeoutException
          || cause instanceof TimeoutException
          || (cause instanceof ConfigException
              && String.valueOf(cause.getMessage()).contains("No resolvable bootstrap"))) {
        return true;
      }
    }
    return false;
  }

  public int brokers() {
    return await("cluster", admin.describeCluster().nodes()).size();
  }

  /** Returns the names of all topics that this user may see. */
  public Set<String> topics() {
    return await("topics", admin.listTopics().names());
  }

  /** Topics that don't exist are missing in the result. */
  Map<String, TopicDescription> describe(Collection<String> topics) {
    Set<String> existing = new TreeSet<>(topics());
    existing.retainAll(topics);
    return await("topics", admin.describeTopics(existing).allTopicNames());
  }

  /** Topics that don't exist are missing in the result. */
  public Map<String, TopicFacts> facts(Collection<String> topics) {
    Map<String, TopicFacts> facts = new HashMap<>();
    Map<String, TopicDescription> described = describe(topics);
    List<ConfigResource> resources =
        described.keySet().stream()
            .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
            .toList();
    await("topics", admin.describeConfigs(resources).all())
        .forEach(
            (resource, topicConfig) -> {
              TopicDescription topic = described.get(resource.name());
              if (topic != null) {
                facts.put(resource.name(), facts(topic, topicConfig));
              }
            });
    return facts;
  }

  private static TopicFacts facts(
      TopicDescription topic, org.apache.kafka.clients.admin.Config topicConfig) {
    return new TopicFacts(
        topic.partitions().size(),
        topic.partitions().stream().mapToInt(one -> one.replicas().size()).min().orElse(0),
        Integer.parseInt(topicConfig.get("min.insync.replicas").value()),
        Boolean.parseBoolean(topicConfig.get("unclean.leader.election.enable").value()),
        topicConfig.get("cleanup.policy").value(),
        topicConfig.get("compression.type").value(),
        Long.parseLong(topicConfig.get("retention.ms").value()),
        Integer.parseInt(topicConfig.get("max.message.bytes").value()));
  }

  /** Returns false if another process has just created the topic. */
  boolean create(NewTopic topic) {
    try {
      await(topic.name(), admin.createTopics(List.of(topic)).all());
      return true;
    } catch (KafkaUnavailableException e) {
      if (e.getCause() instanceof TopicExistsException) {
        return false;
      }
      throw e;
    }
  }

  public void deleteTopicsStartingWith(String prefix) {
    List<String> names = topics().stream().filter(name -> name.startsWith(prefix)).toList();
    await("topics " + prefix + "*", admin.deleteTopics(names).all());
  }

  /** Waits until the broker knows topics that were just created. */
  void awaitVisible(Collection<String> topics) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (describe(topics).size() < topics.size()) {
      if (System.nanoTime() > deadlineNanos || Thread.currentThread().isInterrupted()) {
        throw new KafkaUnavailableException(
            "Kafka has created topics but does not list them: " + topics + "; try again");
      }
      LockSupport.parkNanos(VISIBLE_PAUSE.toNanos());
    }
  }

  @Override
  public void close() {
    admin.close(Duration.ofSeconds(2));
  }

  private <T> T await(String subject, KafkaFuture<T> answer) {
    try {
      // Longer than the client's own timeout, whose error says more.
      return answer.get(timeout.toMillis() + 1_000, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new KafkaUnavailableException(explain(subject, cause), cause);
    } catch (TimeoutException e) {
      throw new KafkaUnavailableException(explainTimeout(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KafkaUnavailableException("interrupted while waiting for Kafka", e);
    }
  }

  private String explain(String subject, Throwable cause) {
    return switch (cause) {
      case org.apache.kafka.common.errors.TimeoutException e -> explainTimeout();
      case AuthenticationException e ->
          "%s: authentication failed: %s; correct the kafka.security, kafka.sasl and kafka.ssl settings"
              .formatted(config.describe(Key.KAFKA_BOOTSTRAP_SERVERS), e.getMessage());
      case AuthorizationException e ->
          "Kafka does not allow this user to access %s: %s; grant access with an ACL"
              .formatted(subject, e.getMessage());
      case InvalidReplicationFactorException e ->
          "%s is greater than the number of brokers: %s; reduce it, or start more brokers"
              .formatted(config.describe(Key.TOPICS_REPLICATION), e.getMessage());
      default -> "Kafka request for " + subject + " failed: " + cause;
    };
  }

  private String explainTimeout() {
    return ("%s: no Kafka broker answered at %s within %s ms; start one (escapement up runs"
            + " its own) or correct the setting")
        .formatted(
            config.describe(Key.KAFKA_BOOTSTRAP_SERVERS),
            config.text(Key.KAFKA_BOOTSTRAP_SERVERS),
            timeout.toMillis());
  }

  private static String explainInvalidSettings(Config config, KafkaException e) {
    String message = String.valueOf((e.getCause() == null ? e : e.getCause()).getMessage());
    return message.contains("bootstrap")
        ? "%s: the name in %s can't be resolved; correct the setting"
            .formatted(
                config.describe(Key.KAFKA_BOOTSTRAP_SERVERS),
                config.text(Key.KAFKA_BOOTSTRAP_SERVERS))
        : "Kafka's client rejects its settings: " + message + "; correct the kafka.* settings";
  }
}
