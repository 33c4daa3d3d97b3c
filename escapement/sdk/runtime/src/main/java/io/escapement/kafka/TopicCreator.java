package io.escapement.kafka;

import io.escapement.errors.KafkaErrors;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics with as much of their tuning as Kafka's policy allows. Services word their
 * refusals differently, so it finds the refused settings by requests that only validate.
 */
final class TopicCreator {

  /** As a replication factor: the broker's default. */
  static final int BROKER_DEFAULT = -1;

  private static final Logger LOG = LoggerFactory.getLogger(TopicCreator.class);
  private static final String MIN_INSYNC = "min.insync.replicas";

  private final Cluster cluster;
  private final int replication;
  private final Set<String> warned = new HashSet<>();

  TopicCreator(Cluster cluster, int replication) {
    this.cluster = cluster;
    this.replication = replication;
  }

  /** Returns false if another process has just created the topic. */
  boolean create(TopicPlan plan) {
    try {
      Map<String, String> settings = new TreeMap<>(plan.required());
      settings.putAll(plan.tuning());
      Map<String, String> refused = new TreeMap<>();
      TopicFacts result = validate(plan, settings);
      if (result == null) {
        settings = new TreeMap<>(plan.required());
        result = validateRequired(plan);
        for (Map.Entry<String, String> one : plan.tuning().entrySet()) {
          addIfAllowed(plan, one.getKey(), one.getValue(), settings, refused);
        }
      }
      int replicas = result.replicas() > 0 ? result.replicas() : replication;
      OptionalInt minInsync = minInsyncReplicas(replicas, result.minInsyncReplicas());
      if (minInsync.isPresent()) {
        addIfAllowed(plan, MIN_INSYNC, Integer.toString(minInsync.getAsInt()), settings, refused);
      }
      cluster.create(topic(plan, settings));
      warnOfMinInsync(result.minInsyncReplicas(), settings.get(MIN_INSYNC));
      if (!refused.isEmpty()) {
        LOG.warn("topic {}: created without {}, which Kafka refuses", plan.name(), text(refused));
      }
      return true;
    } catch (KafkaUnavailableException e) {
      if (e.getCause() instanceof TopicExistsException) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Chooses {@code min.insync.replicas}. It must be at least 2 with three or more replicas, and a
   * value above the number of replicas would stop all writes. Within these bounds the broker's
   * value stays, because the administrator chose it. An unknown value stays too, because overriding
   * it might lower it.
   *
   * @param replicas less than 1 if not known
   * @param inherited the broker's value; null if not known
   * @return empty if the broker's value stays
   */
  static OptionalInt minInsyncReplicas(int replicas, @Nullable Integer inherited) {
    int wanted = replicas >= 3 ? 2 : 1;
    boolean stays =
        replicas < 1 || inherited == null || (inherited >= wanted && inherited <= replicas);
    return stays ? OptionalInt.empty() : OptionalInt.of(wanted);
  }

  private void warnOfMinInsync(@Nullable Integer inherited, @Nullable String written) {
    if (inherited == null) {
      warnOnce(
          "new topics keep the broker's min.insync.replicas, which Kafka does not report to this"
              + " user; check that it is 2 with three replicas, and never more than the replicas");
    } else if (written != null && Integer.parseInt(written) < inherited) {
      warnOnce(
          "new topics get min.insync.replicas=%s, because they have fewer replicas than the broker's value of %s; raise topics.replication to keep that"
              .formatted(written, inherited));
    }
  }

  private void warnOnce(String warning) {
    if (warned.add(warning)) {
      LOG.warn("{}", warning);
    }
  }

  private void addIfAllowed(
      TopicPlan plan,
      String setting,
      String value,
      Map<String, String> settings,
      Map<String, String> refused) {
    boolean allowed = validate(plan, TopicPlan.with(settings, setting, value)) != null;
    (allowed ? settings : refused).put(setting, value);
  }

  private TopicFacts validateRequired(TopicPlan plan) {
    try {
      return cluster.validate(topic(plan, plan.required()));
    } catch (KafkaUnavailableException e) {
      Throwable cause = e.getCause();
      if (cause == null || !isRefusal(cause)) {
        throw e;
      }
      throw new KafkaUnavailableException(
          ("Kafka refuses the topic %s with %s partitions, %s replicas and the required settings"
                  + " %s: %s; change topics.partitions, topics.replication or Kafka's policy, or"
                  + " create the topic yourself")
              .formatted(
                  plan.name(),
                  plan.partitions(),
                  replication == BROKER_DEFAULT ? "the default number of" : replication,
                  text(plan.required()),
                  cause.getMessage()),
          cause);
    }
  }

  /** Returns null if Kafka refuses the settings. */
  private @Nullable TopicFacts validate(TopicPlan plan, Map<String, String> settings) {
    try {
      return cluster.validate(topic(plan, settings));
    } catch (KafkaUnavailableException e) {
      if (isRefusal(e.getCause())) {
        return null;
      }
      throw e;
    }
  }

  private static boolean isRefusal(@Nullable Throwable cause) {
    // In newer clients, denials and wrong replication factors are invalid configurations too.
    return !KafkaErrors.isDenial(cause)
        && !KafkaErrors.isAuthenticationFailure(cause)
        && !(cause instanceof InvalidReplicationFactorException)
        && (cause instanceof PolicyViolationException
            || cause instanceof InvalidConfigurationException
            || cause instanceof InvalidRequestException);
  }

  private NewTopic topic(TopicPlan plan, Map<String, String> settings) {
    return new NewTopic(plan.name(), plan.partitions(), (short) replication).configs(settings);
  }

  private static String text(Map<String, String> settings) {
    return settings.entrySet().stream().map(Object::toString).collect(Collectors.joining(", "));
  }
}
