package io.escapement.relay;

import io.escapement.ledger.TopicNames;
import io.escapement.ledger.outbox.OutboxEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.NullMarked;

/** Gives tests in other packages the records that the relay makes. */
@NullMarked
public final class RelayRecords {

  private RelayRecords() {}

  /** The records for a row of the outbox, without hints: as sent first, and as repeated. */
  public static List<ProducerRecord<byte[], byte[]>> of(String row) {
    EventEncoder encoder = new EventEncoder(TopicNames.standard(), UUID.randomUUID(), topic -> 0);
    OutboxEntry entry = new OutboxEntry(1, Instant.now(), row);
    List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
    encoder.encode(entry, false, false, records::add);
    encoder.encode(entry, false, true, records::add);
    return records;
  }
}
