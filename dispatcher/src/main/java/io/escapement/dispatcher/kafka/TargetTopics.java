package io.escapement.dispatcher.kafka;

import io.escapement.dispatcher.kafka.PublishProblems.PublishProblem;
import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Knows which records Kafka would refuse. One such record aborts its whole transaction, and a
 * producer may create the topics that it asks for, so the admin client asks first. For the
 * publisher's thread.
 */
final class TargetTopics {
  private record Target(
      @Nullable PublishProblem refusal,
      int partitions,
      int maxBytes,
      boolean compacted,
      long expiresNanos) {}

  static final Duration KEPT_FOR = Duration.ofSeconds(5);

  /** For how long a topic that did not answer in time gets no records. */
  private static final Duration SILENT_TOPIC_PAUSE = Duration.ofMinutes(1);

  private final Set<String> silent = new HashSet<>();
  private final Map<String, Target> known = new HashMap<>();
  private final KafkaClients clients;
  private final TopicNames own;
  private final LongSupplier nanoClock;

  TargetTopics(KafkaClients clients, TopicNames own, LongSupplier nanoClock) {
    this.clients = clients;
    this.own = own;
    this.nanoClock = nanoClock;
  }

  /** Loads the metadata of the topics that are not cached. Call it before the other methods. */
  void load(Set<String> topics) {
    long now = nanoClock.getAsLong();
    known.values().removeIf(target -> now - target.expiresNanos() > 0);
    List<String> unknown = topics.stream().filter(topic -> !known.containsKey(topic)).toList();
    if (unknown.isEmpty()) {
      return;
    }
    Admin admin = clients.admin();
    var described =
        admin
            .describeTopics(unknown, new DescribeTopicsOptions().includeAuthorizedOperations(true))
            .topicNameValues();
    var configs =
        admin.describeConfigs(unknown.stream().map(TargetTopics::resource).toList()).values();
    for (String topic : unknown) {
      try {
        add(
            KafkaErrors.await(described.get(topic)),
            settings(configs.get(resource(topic))),
            clients::capsMinInsyncReplicas);
      } catch (UnknownTopicOrPartitionException | InvalidTopicException e) {
        String fix = own.owns(topic) ? "create it: escapement migrate" : "create the topic";
        refuse(new PublishProblem(topic, "the topic does not exist", fix), KEPT_FOR);
      } catch (TopicAuthorizationException e) {
        deny(topic);
      }
    }
  }

  /** {@code capped} says whether the brokers cap min.insync.replicas at the number of replicas. */
  void add(TopicDescription topic, Map<String, String> settings, BooleanSupplier capped) {
    Set<AclOperation> rights = topic.authorizedOperations();
    // Without Read on the commit log, an attempt in doubt could never be looked up.
    Set<AclOperation> needed =
        own.owns(topic.name())
            ? Set.of(AclOperation.WRITE, AclOperation.READ)
            : Set.of(AclOperation.WRITE);
    if (rights != null && !rights.isEmpty() && !rights.containsAll(needed)) {
      deny(topic.name());
      return;
    }
    // If the setting is hidden and the topic has timed out before, require all replicas to be in
    // sync, because each further try could block a producer.
    int assumed = silent.contains(topic.name()) ? Integer.MAX_VALUE : 1;
    String setting = settings.get("min.insync.replicas");
    int minInsync = setting == null ? assumed : Integer.parseInt(setting);
    int replicas =
        topic.partitions().stream().mapToInt(one -> one.replicas().size()).min().orElse(0);
    // Older brokers would refuse the abort marker too, and so block the producer for good. Some
    // services report no replicas.
    if (setting != null && replicas > 0 && minInsync > replicas && !capped.getAsBoolean()) {
      String cause =
          "its min.insync.replicas of %d exceeds its %d replicas".formatted(minInsync, replicas);
      refuse(
          new PublishProblem(topic.name(), cause, "lower that setting, or add replicas"), KEPT_FOR);
      return;
    }
    for (TopicPartitionInfo one : topic.partitions()) {
      // A transaction with such a partition could not even be aborted.
      if (one.leader() == null || one.isr().size() < Math.min(minInsync, one.replicas().size())) {
        String cause = "partition %d lacks a leader or in-sync replicas".formatted(one.partition());
        refuse(new PublishProblem(topic.name(), cause, "restore its brokers"), KEPT_FOR);
        return;
      }
    }
    silent.remove(topic.name());
    String limit = settings.get("max.message.bytes");
    known.put(
        topic.name(),
        new Target(
            null,
            topic.partitions().size(),
            limit == null ? Integer.MAX_VALUE : Integer.parseInt(limit),
            settings.getOrDefault("cleanup.policy", "").contains("compact"),
            nanoClock.getAsLong() + KEPT_FOR.toNanos()));
  }

  static ConfigResource resource(String topic) {
    return new ConfigResource(ConfigResource.Type.TOPIC, topic);
  }

  /** Empty without the right to see them. */
  static Map<String, String> settings(@Nullable Future<Config> request) {
    try {
      return KafkaErrors.await(request).entries().stream()
          .filter(entry -> entry.value() != null)
          .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
    } catch (KafkaException e) {
      if (KafkaErrors.isDenial(e) || e instanceof UnsupportedVersionException) {
        return Map.of();
      }
      throw e;
    }
  }

  void deny(String topic) {
    String fix =
        "grant it " + (own.owns(topic) ? "Read, " : "") + "Write and DescribeConfigs on the topic";
    refuse(new PublishProblem(topic, "Kafka denies the dispatcher access", fix), KEPT_FOR);
  }

  void didNotAnswer(String topic) {
    silent.add(topic);
    String fix = "check the leaders and replicas of its partitions";
    refuse(new PublishProblem(topic, "the topic does not answer", fix), SILENT_TOPIC_PAUSE);
  }

  void refuse(PublishProblem problem, Duration time) {
    known.put(
        problem.target(),
        new Target(problem, 0, Integer.MAX_VALUE, false, nanoClock.getAsLong() + time.toNanos()));
  }

  /** Forgets the topics that seemed to work. */
  void forgetWorking() {
    known.values().removeIf(target -> target.refusal() == null);
  }

  /** Why a topic takes no records now; null if it does. */
  @Nullable PublishProblem refusal(String topic) {
    return Objects.requireNonNull(known.get(topic)).refusal();
  }

  /** Why a topic that takes records does not take this one; null if it may. */
  @Nullable String rejection(ProducerRecord<byte[], byte[]> record) {
    Target target = Objects.requireNonNull(known.get(record.topic()));
    long bytes = length(record.key()) + length(record.value());
    for (Header header : record.headers()) {
      bytes += header.key().length() + length(header.value());
    }
    if (bytes > target.maxBytes()) {
      return "it has %d bytes, and the topic's max.message.bytes is %d"
          .formatted(bytes, target.maxBytes());
    }
    if (bytes > clients.maxRequestBytes()) {
      return "it has %d bytes, and kafka.max.request.size is %d"
          .formatted(bytes, clients.maxRequestBytes());
    }
    if (record.partition() != null && record.partition() >= target.partitions()) {
      return "the topic has no partition " + record.partition();
    }
    return target.compacted() && record.key() == null
        ? "it has no key, and the topic is compacted"
        : null;
  }

  /** The size of a batch that all known topics take. */
  int maxBatchBytes() {
    return known.values().stream().mapToInt(Target::maxBytes).min().orElse(Integer.MAX_VALUE);
  }

  private static long length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }
}
