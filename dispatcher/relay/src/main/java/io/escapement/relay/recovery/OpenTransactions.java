package io.escapement.relay.recovery;

import io.escapement.errors.KafkaErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.DescribeProducersResult;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Asks Kafka about the open transactions. Thread-safe. Fails with a {@link KafkaException}. */
final class OpenTransactions implements AutoCloseable {

  /**
   * The end offsets of a partition.
   *
   * @param stable the end for readers of committed records
   */
  record Ends(long stable, long log) {
    boolean isBlocked() {
      return stable < log;
    }
  }

  /** A transaction that is open in one partition. */
  record Open(TopicPartition partition, long offset, long producer, int epoch, int coordinator) {}

  /**
   * What was found in some partitions.
   *
   * @param hanging the caller's own transactions, which their coordinator will never end
   * @param running partitions with own transactions that it will end
   * @param unreadable topics about which Kafka tells this login nothing
   */
  record Found(List<Open> hanging, Set<TopicPartition> running, Set<String> unreadable) {}

  private final Map<String, String> kafka;
  private final Admin admin;

  OpenTransactions(Map<String, String> kafka, Duration timeout) {
    this.kafka = kafka;
    Map<String, Object> properties = new HashMap<>(kafka);
    int millis = Math.toIntExact(timeout.toMillis());
    properties.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, millis);
    // Leaves time to ask another broker if one is silent.
    properties.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, millis / 2);
    // Otherwise the client logs thousands of lines a second while no broker answers.
    properties.put(AdminClientConfig.METADATA_RECOVERY_STRATEGY_CONFIG, "none");
    this.admin = Admin.create(properties);
  }

  /** Leaves out topics that are missing or hidden from this login. */
  Map<TopicPartition, Ends> ends(Collection<String> topics) {
    Map<TopicPartition, OffsetSpec> all = new HashMap<>();
    for (var topic : admin.describeTopics(topics).topicNameValues().entrySet()) {
      int count = ifKnown(topic.getValue()).map(known -> known.partitions().size()).orElse(0);
      for (int partition = 0; partition < count; partition++) {
        all.put(new TopicPartition(topic.getKey(), partition), OffsetSpec.latest());
      }
    }
    var stable =
        KafkaErrors.await(
            admin.listOffsets(all, new ListOffsetsOptions(IsolationLevel.READ_COMMITTED)).all());
    var log = admin.listOffsets(all);
    Map<TopicPartition, Ends> ends = new HashMap<>();
    stable.forEach(
        (partition, end) ->
            ends.put(
                partition,
                new Ends(
                    end.offset(), KafkaErrors.await(log.partitionResult(partition)).offset())));
    return ends;
  }

  Set<String> topics() {
    return KafkaErrors.await(admin.listTopics().names());
  }

  /** The producer id that a transactional id has now. */
  Optional<Long> producer(String transactionalId) {
    return describe(transactionalId).map(TransactionDescription::producerId);
  }

  /** The inverse of {@link #producer}. */
  Optional<String> transactionalId(long producer) {
    ListTransactionsOptions filter =
        new ListTransactionsOptions().filterProducerIds(List.of(producer));
    return KafkaErrors.await(admin.listTransactions(filter).all()).stream()
        .map(TransactionListing::transactionalId)
        .findFirst();
  }

  /**
   * Finds the caller's hanging transactions. A transaction hangs if it is open in a partition both
   * before and after its coordinator has said that it has nothing to end there. So a running
   * transaction is never found, even that of a process that has taken over meanwhile.
   *
   * @param owner the caller's transactional id that has or had a producer id; empty for the ids of
   *     other producers
   */
  Found find(Collection<TopicPartition> partitions, LongFunction<Optional<String>> owner) {
    Set<String> unreadable = new HashSet<>();
    List<Open> own = new ArrayList<>();
    Set<TopicPartition> running = new HashSet<>();
    for (Open open : open(readable(partitions, unreadable), unreadable)) {
      Optional<String> id = owner.apply(open.producer());
      if (id.flatMap(this::describe)
          .filter(known -> known.topicPartitions().contains(open.partition()))
          .isPresent()) {
        running.add(open.partition());
      } else if (id.isPresent()) {
        own.add(open);
      }
    }
    own.retainAll(open(own.stream().map(Open::partition).distinct().toList(), unreadable));
    return new Found(own, running, unreadable);
  }

  /** Skips topics that Kafka says it would deny, because the broker would log each attempt. */
  private List<TopicPartition> readable(
      Collection<TopicPartition> partitions, Set<String> unreadable) {
    List<String> topics = partitions.stream().map(TopicPartition::topic).distinct().toList();
    DescribeTopicsOptions options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
    for (var topic : admin.describeTopics(topics, options).topicNameValues().values()) {
      ifKnown(topic).filter(OpenTransactions::deniesRead).ifPresent(t -> unreadable.add(t.name()));
    }
    return partitions.stream().filter(one -> !unreadable.contains(one.topic())).toList();
  }

  /** Operations without Describe are not reliable, because Kafka has just described the topic. */
  private static boolean deniesRead(TopicDescription topic) {
    Set<AclOperation> allowed = topic.authorizedOperations();
    return allowed != null
        && allowed.contains(AclOperation.DESCRIBE)
        && !allowed.contains(AclOperation.READ);
  }

  private List<Open> open(Collection<TopicPartition> partitions, Set<String> unreadable) {
    List<Open> open = new ArrayList<>();
    DescribeProducersResult result = admin.describeProducers(partitions);
    for (TopicPartition partition : partitions) {
      var state = ifKnown(result.partitionResult(partition));
      if (state.isEmpty()) {
        unreadable.add(partition.topic());
        continue;
      }
      for (ProducerState one : state.get().activeProducers()) {
        int coordinator = Math.max(0, one.coordinatorEpoch().orElse(0));
        one.currentTransactionStartOffset()
            .ifPresent(
                offset ->
                    open.add(
                        new Open(
                            partition,
                            offset,
                            one.producerId(),
                            one.producerEpoch(),
                            coordinator)));
      }
    }
    return open;
  }

  private Optional<TransactionDescription> describe(String transactionalId) {
    try {
      return Optional.of(
          KafkaErrors.await(
              admin.describeTransactions(List.of(transactionalId)).description(transactionalId)));
    } catch (TransactionalIdNotFoundException | UnsupportedVersionException e) {
      return Optional.empty();
    }
  }

  /** The broker refuses it if the producer has written to the partition since it was found. */
  void abort(Open open) {
    AbortTransactionSpec spec =
        new AbortTransactionSpec(
            open.partition(), open.producer(), (short) open.epoch(), open.coordinator());
    try {
      KafkaErrors.await(admin.abortTransaction(spec).all());
    } catch (AuthorizationException | UnsupportedVersionException e) {
      throw new RecoveryException(
          new BlockedPartition(open.partition(), open.offset(), kafka).withoutRightToAbort(), e);
    }
  }

  private static <T> Optional<T> ifKnown(KafkaFuture<T> answer) {
    try {
      return Optional.of(KafkaErrors.await(answer));
    } catch (UnknownTopicOrPartitionException
        | AuthorizationException
        | UnsupportedVersionException e) {
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
  }
}
