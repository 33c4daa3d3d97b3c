package io.escapement.ingest.read;

import io.escapement.event.RecordJson;
import io.escapement.ledger.Limits;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.admission.Submission;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads a plain record of the delayed topic as a request for a Kafka channel. Its offset is its
 * identity, and its key is the subject by which later records replace or cancel it. Never throws.
 */
public final class DelayedReader {
  private static final String HASHED = "sha256:";
  private static final Duration OLDEST = Duration.ofDays(6);
  private static final Duration NEWEST = Duration.ofMinutes(1);

  private final TopicNames topics;
  private final int maxPayloadBytes;
  private final InstantSource clock;

  public DelayedReader(TopicNames topics, int maxPayloadBytes, InstantSource clock) {
    this.topics = topics;
    this.maxPayloadBytes = maxPayloadBytes;
    this.clock = clock;
  }

  /** {@code partition} is the index of the partition's position in the batch. */
  public Submission read(ConsumerRecord<byte[], byte[]> record, int partition) {
    // The consumer replaces an oversized value with null, which must not count as a cancellation.
    if (record.value() == null && record.serializedValueSize() > 0) {
      return oversize(record, partition, "value", record.serializedValueSize(), maxPayloadBytes);
    }
    if (record.key() == null && record.serializedKeySize() > 0) {
      return oversize(
          record, partition, "key", record.serializedKeySize(), RecordEnvelope.MAX_BYTES);
    }
    try {
      Submission.Request request = request(record, partition);
      int bytes = request.value().length;
      return bytes > maxPayloadBytes
          ? oversize(record, partition, "record as JSON", bytes, maxPayloadBytes)
          : request;
    } catch (InvalidAttribute e) {
      return refused(record, partition, Decision.INVALID, e.reason());
    } catch (RuntimeException e) {
      return refused(
          record, partition, Decision.INVALID, "record: " + WireText.shorten(e.toString()));
    }
  }

  private Submission.Request request(ConsumerRecord<byte[], byte[]> record, int partition)
      throws InvalidAttribute {
    SchedulingHeaders headers = new SchedulingHeaders(record.headers());
    Instant now = clock.instant();
    Instant sent = record.timestamp() < 0 ? now : Instant.ofEpochMilli(record.timestamp());
    // A forwarded record can have any timestamp, and the ledger refuses distant ones.
    Instant issued =
        sent.isAfter(now.plus(NEWEST)) ? now : Collections.max(List.of(sent, now.minus(OLDEST)));
    String subject = subject(record.key());
    byte[] data = new byte[0];
    Instant due = null;
    if (record.value() != null) {
      data = headers.target(record.value(), topics).write();
      due = Collections.min(List.of(headers.due(sent), issued.plus(Limits.FURTHEST_DUE)));
    } else if (subject == null) {
      throw new InvalidAttribute("key", "missing; a null value cancels the record with its key");
    } else {
      headers.requireCancellation();
    }
    return new Submission.Request(
        partition,
        record.offset(),
        "/" + record.topic(),
        id(record),
        headers.tenant(),
        headers.channel(),
        subject,
        issued,
        due,
        null,
        null,
        RecordJson.DELAYED_CONTENT_TYPE,
        data,
        CloudEventReader.envelope(record),
        Map.of());
  }

  /** With the timestamp, because offsets repeat when the topic is created again. */
  private static String id(ConsumerRecord<?, ?> record) {
    return record.partition() + "-" + record.offset() + "-" + record.timestamp();
  }

  /** Some producers send an empty key for none, and their records must not replace each other. */
  private static @Nullable String subject(byte @Nullable [] key) {
    if (key == null || key.length == 0) {
      return null;
    }
    String text = WireText.decode(key);
    if (text != null
        && !text.startsWith(HASHED)
        && WireText.problem(text, Limits.SUBJECT_BYTES) == null) {
      return text;
    }
    try {
      return HASHED + HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(key));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Submission oversize(
      ConsumerRecord<byte[], byte[]> record, int partition, String what, int bytes, int limit) {
    return refused(
        record,
        partition,
        Decision.OVERSIZE,
        what + ": " + bytes + " bytes, the limit is " + limit + " bytes");
  }

  @SuppressWarnings("NullAway") // NullAway misses that the value is nullable.
  private static Submission refused(
      ConsumerRecord<byte[], byte[]> record, int partition, Decision decision, String reason) {
    return new Submission.Refused(
        partition,
        record.offset(),
        decision,
        reason,
        "/" + record.topic(),
        id(record),
        null,
        RecordJson.DEFAULT_CHANNEL,
        decision == Decision.INVALID ? record.value() : null,
        CloudEventReader.envelope(record));
  }
}
