package io.escapement.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.relay.recovery.LogReader;
import io.escapement.relay.recovery.OffsetRange;
import java.util.Arrays;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the last committed position of a slot.
 *
 * <p>Reads up to the end of the log, not only to the last stable offset, because another producer's
 * open transaction would hide a later position of this slot.
 */
final class PositionReader {

  /** All positions go to one partition, which orders them. */
  static final int PARTITION = 0;

  private final RelayConfig config;
  private final TopicPartition partition;

  PositionReader(RelayConfig config) {
    this.config = config;
    this.partition = new TopicPartition(config.topics().relayPosition(), PARTITION);
  }

  Optional<RelayPosition> read(LogReader log) {
    byte[] key = config.slot().getBytes(UTF_8);
    return log.last(
            partition,
            new OffsetRange(0, log.end(partition)),
            IsolationLevel.READ_COMMITTED,
            record -> Arrays.equals(key, record.key()))
        .map(ConsumerRecord::value)
        .map(this::parse);
  }

  private RelayPosition parse(byte[] json) {
    try {
      return RelayPosition.fromJson(json);
    } catch (IllegalArgumentException e) {
      throw new RelayFailedException(
          "the last record of slot '"
              + config.slot()
              + "' in the Kafka topic '"
              + partition.topic()
              + "' is not a position; only relays may write to this topic",
          e);
    }
  }
}
