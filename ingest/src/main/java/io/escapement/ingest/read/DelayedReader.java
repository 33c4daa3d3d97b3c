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
 * Reads a plain record of a delayed topic as a request for a Kafka channel. Its offset is its
 * identity. Its subject, by which later records replace or cancel it, is its {@code escapement-id}
 * on the topic "later", and its key on the topic "delayed". Never throws.
 */
public final class DelayedReader {
  private static final int MAX_KEPT_BYTES = 1 << 20;

  private static final String HASHED = "sha256:";

  /** The ledger's search knows this form. */
  private static final String OF_ID = RecordJson.ID_HEADER + ":";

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

  /**
   * The size up to which values are read. The ledger refuses those above its own limit, which may
   * just have been raised, and keeps them in their dead letters.
   */
  public static int keptBytes(int maxPayloadBytes) {
    return Math.max(MAX_KEPT_BYTES, maxPayloadBytes);
  }

  /** {@code partition} is the index of the partition's position in the batch. */
  public Submission read(ConsumerRecord<byte[], byte[]> record, int partition) {
    Instant now = clock.instant();
    DeadLetterHeaders letter = new DeadLetterHeaders(record, now);
    Instant sent = letter.sent();
    // A forwarded record can have any timestamp, and the ledger refuses distant ones.
    Instant issued =
        sent.isAfter(now.plus(NEWEST)) ? now : Collections.max(List.of(sent, now.minus(OLDEST)));
    Decision decision = Decision.OVERSIZE;
    String reason;
    // The consumer replaces what is too large with null, which has a meaning of its own.
    if (record.serializedValueSize() > maxPayloadBytes
        || isDropped(record.value(), record.serializedValueSize())) {
      reason = oversize("value", record.serializedValueSize(), maxPayloadBytes);
    } else if (isDropped(record.key(), record.serializedKeySize())) {
      reason = oversize("key", record.serializedKeySize(), RecordEnvelope.MAX_BYTES);
    } else {
      try {
        Submission.Request request = request(record, partition, letter, issued);
        if (request.value().length <= maxPayloadBytes) {
          return request;
        }
        reason = oversize("record as JSON", request.value().length, maxPayloadBytes);
      } catch (InvalidAttribute e) {
        decision = Decision.INVALID;
        reason = e.reason();
      } catch (RuntimeException e) {
        decision = Decision.INVALID;
        reason = "record: " + WireText.shorten(e.toString());
      }
    }
    return refused(record, partition, letter, decision, reason);
  }

  private Submission.Request request(
      ConsumerRecord<byte[], byte[]> record,
      int partition,
      DeadLetterHeaders letter,
      Instant issued)
      throws InvalidAttribute {
    if (letter.lacksValue(record)) {
      throw new InvalidAttribute(
          DeadLetterHeaders.WITHHELD,
          "this dead letter has lost its value; send the original again");
    }
    boolean later = record.topic().equals(topics.later());
    SchedulingHeaders headers = new SchedulingHeaders(letter.original(), later);
    Meaning meaning = later ? ofLater(record, headers) : ofDelayed(record, headers);
    RecordJson target = meaning.target();
    return new Submission.Request(
        partition,
        record.offset(),
        "/" + record.topic(),
        letter.id(),
        headers.tenant(),
        headers.channel(),
        meaning.subject(),
        issued,
        target == null
            ? null
            : Collections.min(
                List.of(headers.due(letter.sent()), issued.plus(Limits.FURTHEST_DUE))),
        null,
        null,
        RecordJson.DELAYED_CONTENT_TYPE,
        target == null ? new byte[0] : target.write(),
        letter.envelope(record.key(), false),
        Map.of());
  }

  /** Without a target, it is a cancellation. */
  private record Meaning(@Nullable String subject, @Nullable RecordJson target) {}

  private Meaning ofLater(ConsumerRecord<byte[], byte[]> record, SchedulingHeaders headers)
      throws InvalidAttribute {
    String topic = headers.topic(topics);
    byte[] id = headers.id();
    String scope = OF_ID + topic + "/";
    return new Meaning(
        id == null ? null : scope + text(id, Limits.SUBJECT_BYTES - scope.length()),
        headers.isSet(HeaderNames.CANCEL)
            ? null
            : headers.target(topic, record.key(), record.value()));
  }

  private Meaning ofDelayed(ConsumerRecord<byte[], byte[]> record, SchedulingHeaders headers)
      throws InvalidAttribute {
    byte[] key = record.key();
    // Some producers send an empty key for none, and their records must not replace each other.
    String subject = key == null || key.length == 0 ? null : text(key, Limits.SUBJECT_BYTES);
    boolean tombstone = headers.isSet(HeaderNames.TOMBSTONE);
    if (record.value() != null) {
      return new Meaning(
          subject,
          headers.target(headers.topic(topics), headers.key(), tombstone ? null : record.value()));
    } else if (subject == null) {
      throw new InvalidAttribute("key", "missing; a null value cancels the record with its key");
    } else if (tombstone) {
      throw new InvalidAttribute(
          HeaderNames.TOMBSTONE, "true needs a value; send any, or remove this header to cancel");
    }
    return new Meaning(subject, null);
  }

  /** Bytes as a part of a subject. Different bytes give different texts. */
  private static String text(byte[] bytes, int maxBytes) {
    String text = WireText.decode(bytes);
    if (text != null
        && !text.startsWith(HASHED)
        && !text.startsWith(OF_ID)
        && WireText.problem(text, maxBytes) == null) {
      return text;
    }
    try {
      return HASHED + HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean isDropped(byte @Nullable [] bytes, int size) {
    return bytes == null && size > 0;
  }

  private static String oversize(String what, int bytes, int limit) {
    return what + ": " + bytes + " bytes, the limit is " + limit + " bytes";
  }

  @SuppressWarnings("NullAway") // NullAway misses that the value is nullable.
  private static Submission refused(
      ConsumerRecord<byte[], byte[]> record,
      int partition,
      DeadLetterHeaders letter,
      Decision decision,
      String reason) {
    boolean incomplete =
        letter.lacksValue(record)
            || isDropped(record.value(), record.serializedValueSize())
            || isDropped(record.key(), record.serializedKeySize());
    return new Submission.Refused(
        partition,
        record.offset(),
        decision,
        reason,
        "/" + record.topic(),
        letter.id(),
        null,
        RecordJson.DEFAULT_CHANNEL,
        incomplete ? null : record.value(),
        letter.envelope(record.key(), incomplete));
  }
}
