package io.escapement.ingest.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ledger.admission.RecordEnvelope;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * Undoes what became of a delayed record in the dead letters, so that one that is sent again is
 * read like the original.
 */
final class DeadLetterHeaders {

  static final String WITHHELD = "escapement_withheld";

  /** The time from which the original's delay has counted, in milliseconds since 1970. */
  private static final String TIMESTAMP = "escapement_timestamp";

  private static final String REASON = "escapement_reason";
  private static final String OFFSET = "escapement_offset";

  /** The producer may have misspelt a header like these. Then it comes before the relay's. */
  private static final List<String> ADDED_ONCE =
      List.of("escapement_topic", "escapement_partition");

  private static final List<String> ADDED =
      List.of(REASON, OFFSET, TIMESTAMP, WITHHELD, "escapement_repeated");

  private final Headers original;
  private final boolean withheld;
  private final Instant sent;

  /** {@code timestamp} is that of the record itself. */
  DeadLetterHeaders(Headers headers, Instant timestamp) {
    boolean resent = headers.lastHeader(REASON) != null && headers.lastHeader(OFFSET) != null;
    List<Header> kept = new ArrayList<>(List.of(headers.toArray()));
    kept.removeIf(header -> ADDED.contains(header.key()));
    for (String name : resent ? ADDED_ONCE : List.<String>of()) {
      int last = kept.lastIndexOf(headers.lastHeader(name));
      if (last >= 0) {
        kept.remove(last);
      }
    }
    this.original = new RecordHeaders(kept);
    this.withheld = headers.lastHeader(WITHHELD) != null;
    Instant first = time(headers.lastHeader(TIMESTAMP));
    this.sent = first == null ? timestamp : first;
  }

  private static @Nullable Instant time(@Nullable Header header) {
    String text = header == null || header.value() == null ? "" : new String(header.value(), UTF_8);
    return text.matches("[0-9]{1,14}") ? Instant.ofEpochMilli(Long.parseLong(text)) : null;
  }

  /** The headers as the producer has written them. */
  Headers original() {
    return original;
  }

  /** When the original was sent. */
  Instant sent() {
    return sent;
  }

  /** Whether the record is a dead letter that has lost its value. */
  boolean lacksValue(ConsumerRecord<byte[], byte[]> record) {
    return withheld && record.value() == null;
  }

  /** The key and headers for the record's own dead letter. */
  @SuppressWarnings("NullAway") // NullAway misses that the key is nullable.
  RecordEnvelope envelope(byte @Nullable [] key, boolean withoutValue) {
    List<RecordEnvelope.Header> all = new ArrayList<>();
    original.forEach(header -> all.add(new RecordEnvelope.Header(header.key(), header.value())));
    all.add(
        new RecordEnvelope.Header(TIMESTAMP, Long.toString(sent.toEpochMilli()).getBytes(UTF_8)));
    if (withoutValue) {
      all.add(new RecordEnvelope.Header(WITHHELD, "true".getBytes(UTF_8)));
    }
    return new RecordEnvelope(key, all);
  }
}
