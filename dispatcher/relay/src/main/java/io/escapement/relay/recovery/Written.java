package io.escapement.relay.recovery;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * What readers must see if a position is committed; a header of the position's record. The offsets
 * of the position's own transaction are not known when it is written, so its records are counted.
 *
 * @param producers the relay's latest producer ids; Kafka gives it a new one every 32,767
 *     transactions and forgets the old one
 * @param topics those that the relay could check when its term began
 */
@JsonIgnoreProperties(ignoreUnknown = true)
record Written(List<Long> producers, Map<String, Topic> topics) {

  /**
   * One topic.
   *
   * @param next for each partition, the offset after the relay's last record of earlier committed
   *     transactions
   * @param records how many records the position's transaction has in the topic
   */
  @JsonIgnoreProperties(ignoreUnknown = true)
  record Topic(List<Long> next, int records) {
    long nextOf(int partition) {
      return partition < next.size() ? next.get(partition) : 0;
    }
  }

  static final Written NOTHING = new Written(List.of(), Map.of());

  private static final String HEADER = "escapement_written";

  /** Positions of earlier versions don't have the header. */
  static Written of(ConsumerRecord<byte[], byte[]> position) {
    Header header = position.headers().lastHeader(HEADER);
    return header == null ? NOTHING : RecoveryJson.read(header.value(), Written.class);
  }

  Header toHeader() {
    return new RecordHeader(HEADER, RecoveryJson.write(this));
  }
}
