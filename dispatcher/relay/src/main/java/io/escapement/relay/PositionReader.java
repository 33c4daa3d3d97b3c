package io.escapement.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.relay.recovery.LogReader;
import io.escapement.relay.recovery.OffsetRange;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * Reads the last committed position of a slot.
 *
 * <p>Reads up to the end of the log, not only to the last stable offset, because another producer's
 * open transaction would hide a later position of this slot.
 */
final class PositionReader {

  /** All positions go to one partition, which orders them. */
  static final int PARTITION = 0;

  private static final String SHORT_IDS = "escapement_short_ids_before";

  private final RelayConfig config;
  private final TopicPartition partition;

  PositionReader(RelayConfig config) {
    this.config = config;
    this.partition = new TopicPartition(config.topics().relayPosition(), PARTITION);
  }

  Optional<RelayPosition> read(LogReader log) {
    return last(log, IsolationLevel.READ_COMMITTED).map(ConsumerRecord::value).map(this::parse);
  }

  /**
   * The time before which rows may have been sent by an earlier release, whose event ids had no
   * time. It is the time of that release's last position; later positions carry it in a header.
   */
  Instant shortIdsBefore(LogReader log) {
    return last(log, IsolationLevel.READ_UNCOMMITTED)
        .map(
            record -> {
              Header header = record.headers().lastHeader(SHORT_IDS);
              return header == null
                  ? Instant.ofEpochMilli(record.timestamp() + 1)
                  : Instant.parse(new String(header.value(), UTF_8));
            })
        .orElse(Instant.EPOCH);
  }

  static Header shortIdsHeader(Instant before) {
    return new RecordHeader(SHORT_IDS, before.toString().getBytes(UTF_8));
  }

  private Optional<ConsumerRecord<byte[], byte[]>> last(LogReader log, IsolationLevel isolation) {
    byte[] key = config.slot().getBytes(UTF_8);
    return log.last(
        partition,
        new OffsetRange(0, log.end(partition)),
        isolation,
        record -> Arrays.equals(key, record.key()));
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
