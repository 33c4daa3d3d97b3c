package io.escapement.relay.recovery;

import io.escapement.relay.recovery.OpenTransactions.Open;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts the hanging transactions of a Kafka Streams application: in its output, in its internal
 * topics and in its committed offsets. Their records are lost, so this suits only results that may
 * be approximate. Several processes may do it at the same time. Not thread-safe.
 */
public final class StreamsRecovery implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(StreamsRecovery.class);

  private final String prefix;
  private final List<String> outputs;
  private final OpenTransactions transactions;
  private final BlockWatch watch;

  /**
   * Connects to Kafka.
   *
   * @param timeout for Kafka's answers, and for a transaction that blocks a partition
   */
  public StreamsRecovery(
      Map<String, String> kafka, Duration timeout, String applicationId, List<String> outputs) {
    this.prefix = applicationId + "-";
    this.outputs = outputs;
    this.transactions = new OpenTransactions(kafka, timeout);
    this.watch = new BlockWatch(transactions, kafka, timeout);
  }

  /** Returns what an operator must do about partitions that stay blocked. */
  public List<String> runOnce(long nowNanos) {
    try {
      List<String> topics = new ArrayList<>(outputs);
      topics.add(BlockWatch.GROUP_OFFSETS);
      transactions.topics().stream().filter(name -> name.startsWith(prefix)).forEach(topics::add);
      BlockWatch.Result result = watch.runOnce(topics, this::owner, nowNanos);
      for (Open open : result.hanging()) {
        transactions.abort(open);
        LOG.warn("Kafka has lost a transaction marker in {}; aborted it", open.partition());
      }
      return result.hanging().isEmpty() ? result.others() : List.of();
    } catch (RecoveryException e) {
      return List.of(String.valueOf(e.getMessage()));
    } catch (KafkaException e) {
      LOG.debug("could not look for open transactions", e);
      return List.of();
    }
  }

  /** Kafka Streams names a producer after the application, the process's UUID and the thread. */
  private Optional<String> owner(long producer) {
    return transactions
        .transactionalId(producer)
        .filter(id -> id.startsWith(prefix))
        .filter(id -> id.substring(prefix.length()).matches("[0-9a-f-]{36}-\\d+"));
  }

  @Override
  public void close() {
    transactions.close();
  }
}
