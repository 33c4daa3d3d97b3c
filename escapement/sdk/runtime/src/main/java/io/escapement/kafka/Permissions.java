package io.escapement.kafka;

import io.escapement.errors.KafkaErrors;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Asks Kafka what this user may do, and changes nothing.
 *
 * <p>Kafka reports the allowed operations of topics and groups that exist. For the others, and for
 * transactional ids, it tells only whether Describe is allowed, which Read, Write and Delete
 * include.
 */
public final class Permissions {

  public enum Verdict {
    ALLOWED,
    DENIED,
    /** Kafka does not tell. */
    UNKNOWN
  }

  private final Cluster cluster;
  private final Cluster.Described described;

  /** Describes the topics that will be asked about. */
  public Permissions(Cluster cluster, Collection<String> topics) {
    this.cluster = cluster;
    this.described = cluster.describe(topics);
  }

  public boolean exists(String topic) {
    return described.existing().containsKey(topic);
  }

  public boolean isHidden(String topic) {
    return described.hidden().contains(topic);
  }

  public Verdict onTopic(String topic, AclOperation operation) {
    if (operation == AclOperation.CREATE) {
      NewTopic trial = new NewTopic(topic, 1, (short) TopicCreator.BROKER_DEFAULT);
      CreateTopicsOptions options = new CreateTopicsOptions().validateOnly(true);
      return verdict(
          cluster.admin().createTopics(List.of(trial), options).all(), any -> Verdict.ALLOWED);
    }
    if (operation == AclOperation.DESCRIBE_CONFIGS) {
      return verdict(
          cluster.admin().describeConfigs(List.of(Cluster.resource(topic))).all(),
          any -> Verdict.ALLOWED);
    }
    if (isHidden(topic)) {
      return Verdict.DENIED;
    }
    TopicDescription found = described.existing().get(topic);
    return found == null || operation == AclOperation.DESCRIBE
        ? Verdict.ALLOWED
        : reported(found.authorizedOperations(), operation);
  }

  public Verdict onGroup(String group, AclOperation operation) {
    DescribeConsumerGroupsOptions options =
        new DescribeConsumerGroupsOptions().includeAuthorizedOperations(true);
    KafkaFuture<ConsumerGroupDescription> answer =
        cluster
            .admin()
            .describeConsumerGroups(List.of(group), options)
            .describedGroups()
            .get(group);
    return verdict(
        Objects.requireNonNull(answer), found -> reported(found.authorizedOperations(), operation));
  }

  public Verdict onTransactionalId(String id) {
    return verdict(cluster.admin().describeTransactions(List.of(id)).all(), any -> Verdict.ALLOWED);
  }

  /** Kafka has just described the resource, so a report that lacks Describe is not reliable. */
  static Verdict reported(@Nullable Set<AclOperation> allowed, AclOperation operation) {
    if (allowed == null || !allowed.contains(AclOperation.DESCRIBE)) {
      return Verdict.UNKNOWN;
    }
    return allowed.contains(operation) ? Verdict.ALLOWED : Verdict.DENIED;
  }

  private <T> Verdict verdict(KafkaFuture<T> answer, Function<T, Verdict> ofAnswer) {
    try {
      return ofAnswer.apply(cluster.await("Describe", "a resource", answer));
    } catch (KafkaUnavailableException e) {
      Throwable cause = e.getCause();
      if (KafkaErrors.isDenial(cause)) {
        return Verdict.DENIED;
      }
      // Kafka raises these errors only after the ACL check has passed.
      boolean passed =
          cause instanceof TopicExistsException
              || cause instanceof PolicyViolationException
              || cause instanceof InvalidReplicationFactorException
              || cause instanceof UnknownTopicOrPartitionException
              || cause instanceof GroupIdNotFoundException
              || cause instanceof TransactionalIdNotFoundException;
      return passed ? Verdict.ALLOWED : Verdict.UNKNOWN;
    }
  }
}
