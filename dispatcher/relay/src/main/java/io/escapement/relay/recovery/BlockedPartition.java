package io.escapement.relay.recovery;

import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * Explains an open transaction that Escapement can't end. {@code escapement.problems()} recognises
 * the beginning of these messages, and shows what follows "to fix it" as the next step.
 *
 * @param offset where the transaction begins
 */
record BlockedPartition(TopicPartition partition, long offset, Map<String, String> kafka) {

  String byAnotherProducer() {
    return message(
        "it belongs to another producer, so Escapement does not end it",
        "kafka-transactions.sh",
        "find-hanging --topic %s --partition %d"
            .formatted(partition.topic(), partition.partition()));
  }

  String withoutRightToRead() {
    return message(
        "this user may not read the topic, so Escapement can't recover",
        "kafka-acls.sh",
        "--add --allow-principal User:NAME --operation Read --topic " + partition.topic());
  }

  String withoutRightToAbort() {
    return message(
        "it is Escapement's own, but this user may not abort it",
        "kafka-transactions.sh",
        "abort --topic %s --partition %d --start-offset %d"
            .formatted(partition.topic(), partition.partition(), offset));
  }

  private String message(String cause, String tool, String arguments) {
    return "an open Kafka transaction blocks %s at offset %d: %s; to fix it: %s --bootstrap-server %s %s"
        .formatted(partition, offset, cause, tool, kafka.get("bootstrap.servers"), arguments);
  }
}
