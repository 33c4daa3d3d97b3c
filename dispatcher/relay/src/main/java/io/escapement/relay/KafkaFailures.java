package io.escapement.relay;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.ProcessReport;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.InvalidTxnTimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;

/** Turns Kafka's exceptions into one line that says what to change. */
final class KafkaFailures {

  private KafkaFailures() {}

  /** A failure of a request that any broker can answer. */
  static RelayFailedException probing(RelayConfig config, Exception e) {
    Throwable cause = KafkaErrors.unwrap(e);
    if (KafkaErrors.isTimeout(cause) || cause instanceof ConfigException) {
      return new RelayFailedException(
          ProcessReport.KAFKA_AWAY
              + " at "
              + config.bootstrapServers()
              + " ("
              + cause.getMessage()
              + "); check its brokers, and kafka.bootstrap-servers",
          e);
    }
    return connecting(config, e);
  }

  /** A failure while clients are created and send their first requests. */
  static RelayFailedException connecting(RelayConfig config, Exception e) {
    Throwable cause = KafkaErrors.unwrap(e);
    if (KafkaErrors.isTimeout(cause)) {
      return new RelayFailedException(
          "Kafka at %s did not let the relay start in time (%s); check kafka.bootstrap-servers, and that the topic __transaction_state has enough brokers in sync"
              .formatted(config.bootstrapServers(), cause.getMessage()),
          e);
    }
    if (cause instanceof InvalidTxnTimeoutException) {
      return new RelayFailedException(
          "the broker's transaction.max.timeout.ms is too small; set it to at least "
              + config.tuning().firstTimeout().toMillis(),
          e);
    }
    return failed(config, "starting", "Read", e);
  }

  /** A record was refused. */
  static RelayFailedException refused(
      RelayConfig config, String record, String topic, Exception error) {
    Throwable cause = KafkaErrors.unwrap(error);
    if (KafkaErrors.isTooLarge(cause)) {
      return new RelayFailedException(
          "Kafka refuses %s as too large; raise %s"
              .formatted(record, KafkaErrors.exceededLimit(cause, topic, "kafka.")),
          error);
    }
    if (KafkaErrors.isMissingTopic(cause)) {
      return new RelayFailedException(missing(topic), error);
    }
    if (KafkaErrors.isDenial(cause)
        || KafkaErrors.isTimeout(cause)
        || KafkaErrors.isFenced(cause)) {
      return failed(config, "sending " + record, "Write", error);
    }
    return new RelayFailedException("Kafka refuses " + record + ": " + cause, error);
  }

  /** Whether the state or the settings of one topic are the cause. */
  static boolean concernsOneTopic(Exception error) {
    Throwable cause = KafkaErrors.unwrap(error);
    return (cause instanceof TopicAuthorizationException denied
            && !denied.unauthorizedTopics().isEmpty())
        || cause instanceof InvalidTopicException
        || KafkaErrors.isMissingTopic(cause)
        || KafkaErrors.isTooLarge(cause);
  }

  static RelayFailedException failed(
      RelayConfig config, String action, String operation, Exception error) {
    return new RelayFailedException(reason(config, action, operation, error), error);
  }

  /**
   * Why an action has failed.
   *
   * @param operation the ACL that the action needs on topics
   */
  static String reason(RelayConfig config, String action, String operation, Exception error) {
    Throwable cause = KafkaErrors.unwrap(error);
    if (KafkaErrors.isFenced(cause)) {
      return "another relay has taken over (" + action + ")";
    }
    if (KafkaErrors.isAuthenticationFailure(cause)) {
      return "Kafka at %s rejects the relay's connection: %s"
          .formatted(config.bootstrapServers(), KafkaErrors.authentication(cause, "kafka."));
    }
    if (KafkaErrors.isDenial(cause)) {
      return "Kafka denies %s (%s); grant the ACL"
          .formatted(deniedAccess(config, operation, cause), action);
    }
    return "Kafka: " + action + " failed: " + cause.getMessage();
  }

  private static String deniedAccess(RelayConfig config, String operation, Throwable denied) {
    if (denied instanceof TransactionalIdAuthorizationException) {
      return "Write on the transactional id '" + config.transactionalId() + "'";
    }
    if (denied instanceof TopicAuthorizationException topics) {
      return operation
          + " on the topic '"
          + String.join("', '", new TreeSet<>(topics.unauthorizedTopics()))
          + "'";
    }
    // A producer that may write no topic at all is refused in the name of the cluster.
    return "Write on the topics '" + config.topics().prefix() + ".*'";
  }

  static String missing(String topic) {
    return "the Kafka topic '"
        + topic
        + "' is missing; create it with: escapement migrate (or correct topics.prefix)";
  }
}
