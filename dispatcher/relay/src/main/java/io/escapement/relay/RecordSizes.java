package io.escapement.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Measures records, and shrinks dead letters that Kafka would refuse as too large. */
final class RecordSizes {

  private RecordSizes() {}

  /** Leaves out the value and, if that is not enough, the original key and headers. */
  static ProducerRecord<byte[], byte[]> fitDeadLetter(
      ProducerRecord<byte[], byte[]> record, int limit) {
    if (size(record) < limit) {
      return record;
    }
    ProducerRecord<byte[], byte[]> withheld =
        new ProducerRecord<>(record.topic(), null, record.key(), null, record.headers());
    withheld.headers().add(EventEncoder.WITHHELD, "true".getBytes(UTF_8));
    if (size(withheld) < limit) {
      return withheld;
    }
    List<Header> own = new ArrayList<>(List.of(withheld.headers().toArray()));
    own.removeIf(header -> !header.key().startsWith("escapement_"));
    return new ProducerRecord<>(record.topic(), null, null, null, null, own);
  }

  static int size(ProducerRecord<byte[], byte[]> record) {
    int size = length(record.key()) + length(record.value());
    for (Header header : record.headers()) {
      size += header.key().length() + length(header.value());
    }
    return size;
  }

  private static int length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  /** Names a record and its size, for an error message. */
  static String describe(ProducerRecord<byte[], byte[]> record) {
    Header id = record.headers().lastHeader("ce_id");
    return (id == null ? "a record" : "event " + Utils.utf8(id.value()))
        + " of "
        + size(record)
        + " bytes for topic '"
        + record.topic()
        + "'";
  }
}
