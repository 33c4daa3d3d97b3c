package io.escapement.ingest.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ledger.admission.RecordEnvelope;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

  /** The original's id in the ledger: its partition, offset and timestamp. */
  private static final String ORIGINAL = "escapement_original";

  private static final Pattern ID = Pattern.compile("[0-9]{1,9}-[0-9]{1,18}-(-1|[0-9]{1,18})");

  private static final String REASON = "escapement_reason";
  private static final String OFFSET = "escapement_offset";

  /** The producer may have misspelt a header like these. Then it comes before the relay's. */
  private static final List<String> ADDED_ONCE =
      List.of("escapement_topic", "escapement_partition");

  private static final List<String> ADDED =
      List.of(REASON, OFFSET, ORIGINAL, WITHHELD, "escapement_repeated");

  private final Headers original;
  private final boolean withheld;
  private final String id;
  private final Instant sent;

  /** {@code now} stands in for a missing timestamp. */
  DeadLetterHeaders(ConsumerRecord<byte[], byte[]> record, Instant now) {
    Headers headers = record.headers();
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
    Header first = headers.lastHeader(ORIGINAL);
    Matcher named =
        ID.matcher(first == null || first.value() == null ? "" : new String(first.value(), UTF_8));
    // With the timestamp, because offsets repeat when the topic is created again.
    this.id =
        named.matches()
            ? named.group()
            : record.partition() + "-" + record.offset() + "-" + record.timestamp();
    long millis = named.matches() ? Long.parseLong(named.group(1)) : record.timestamp();
    this.sent = millis < 0 ? now : Instant.ofEpochMilli(millis);
  }

  /** The original's, so that a dead letter that is sent twice arrives once. */
  String id() {
    return id;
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
    all.add(new RecordEnvelope.Header(ORIGINAL, id.getBytes(UTF_8)));
    if (withoutValue) {
      all.add(new RecordEnvelope.Header(WITHHELD, "true".getBytes(UTF_8)));
    }
    return new RecordEnvelope(key, all);
  }
}
