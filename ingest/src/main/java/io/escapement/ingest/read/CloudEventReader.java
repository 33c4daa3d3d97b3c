package io.escapement.ingest.read;

import io.cloudevents.CloudEvent;
import io.escapement.event.JsonEvent;
import io.escapement.event.MediaTypes;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Limits;
import io.escapement.ledger.admission.RecordEnvelope;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Reads a Kafka record as a CloudEvent 1.0, in binary or structured mode. Never throws: an invalid
 * record becomes a refusal that names the attribute and the problem.
 *
 * <p>The CloudEvents SDK validates the attributes; {@link BinaryMode} and {@link JsonEvent} explain
 * why its readers are not used. A record whose headers don't say its mode is read as a JSON event
 * if its value looks like one; the specification does not define this case.
 *
 * @param <P> identifies the record's partition in the ledger's input
 * @param <R> the ledger's input
 */
public abstract class CloudEventReader<P, R> {

  private static final String EVENT_TYPES = "application/cloudevents";

  private final int maxPayloadBytes;

  CloudEventReader(int maxPayloadBytes) {
    this.maxPayloadBytes = maxPayloadBytes;
  }

  public final int maxPayloadBytes() {
    return maxPayloadBytes;
  }

  /** A value that exceeds the size limit is refused without parsing it. */
  public final R read(ConsumerRecord<byte[], byte[]> record, P partition) {
    EventAttributes attributes = new EventAttributes();
    try {
      byte @Nullable [] value = record.value();
      // The consumer drops values that are too large.
      int bytes = value == null ? record.serializedValueSize() : value.length;
      if (bytes > maxPayloadBytes || (value == null && bytes > 0)) {
        // The headers identify the record for its producer.
        BinaryMode.read(record.headers(), attributes);
        String reason = "value: " + bytes + " bytes, the limit is " + maxPayloadBytes + " bytes";
        return refused(record, partition, true, reason, attributes, null);
      }
      if (value == null && !BinaryMode.hasAttributes(record.headers())) {
        throw new InvalidAttribute("value", "null");
      }
      String contentType = readAttributes(record.headers(), value(record), attributes);
      Wrapping wrapping = wrapping(record, contentType, attributes);
      if (wrapping != null) {
        attributes = new EventAttributes();
        StructuredMode.read(wrapping.event(), attributes);
        throw new InvalidAttribute("value", wrapping.problem());
      }
      CloudEvent event = attributes.toEvent();
      String source = attributes.requiredText("source", Limits.NAMESPACE_BYTES);
      if (source.startsWith(Limits.RESERVED_NAMESPACE)) {
        throw new InvalidAttribute(
            "source", "sources that start with '" + Limits.RESERVED_NAMESPACE + "' are reserved");
      }
      attributes.requiredText("id", Limits.ID_BYTES);
      attributes.requiredText("type", Limits.KIND_BYTES);
      return accepted(record, partition, event, attributes, contentType);
    } catch (InvalidAttribute e) {
      return refused(record, partition, false, e.reason(), attributes, record.value());
    } catch (RuntimeException | StackOverflowError e) {
      // A bad record must not stop its partition.
      String reason = "record: " + WireText.shorten(e.toString());
      return refused(record, partition, false, reason, attributes, record.value());
    }
  }

  /**
   * Refuses a valid record that the ledger can't store. If the ledger can't store the refusal
   * either, it gets one without any content of the record.
   *
   * @param submit passes a refusal to the ledger
   */
  @SuppressWarnings("NullAway") // Kafka's records may have null keys and values.
  public final <T> T refuse(
      ConsumerRecord<byte[], byte[]> record, P partition, String reason, Function<R, T> submit) {
    EventAttributes attributes = new EventAttributes();
    BinaryMode.read(record.headers(), attributes);
    try {
      return submit.apply(refused(record, partition, false, reason, attributes, record.value()));
    } catch (LedgerException e) {
      if (!e.blamesContent()) {
        throw e;
      }
      ConsumerRecord<byte[], byte[]> empty =
          new ConsumerRecord<>("", record.partition(), record.offset(), null, null);
      return submit.apply(refused(empty, partition, false, reason, new EventAttributes(), null));
    }
  }

  /**
   * Converts an event with a valid source, id and type.
   *
   * @param contentType null if the record has none
   */
  abstract R accepted(
      ConsumerRecord<byte[], byte[]> record,
      P partition,
      CloudEvent event,
      EventAttributes attributes,
      @Nullable String contentType)
      throws InvalidAttribute;

  /** The value is for the dead-letter topic; it is null if it was null or too large. */
  abstract R refused(
      ConsumerRecord<byte[], byte[]> record,
      P partition,
      boolean oversize,
      String reason,
      EventAttributes attributes,
      byte @Nullable [] value);

  /**
   * The event's type; null if it can't be read or the record does not contain {@code letters}. That
   * cheap test avoids parsing most records.
   */
  static @Nullable String type(ConsumerRecord<byte[], byte[]> record, String letters) {
    byte[] value = value(record);
    if (!WireText.contains(value, letters) && !anyContains(record.headers(), letters)) {
      return null;
    }
    try {
      EventAttributes attributes = new EventAttributes();
      readAttributes(record.headers(), value, attributes);
      return attributes.textIfValid("type", Limits.KIND_BYTES);
    } catch (InvalidAttribute | RuntimeException | StackOverflowError e) {
      return null;
    }
  }

  private static boolean anyContains(Headers headers, String letters) {
    for (Header header : headers) {
      if (header.value() != null && WireText.contains(header.value(), letters)) {
        return true;
      }
    }
    return false;
  }

  /** Empty if the record has none: in binary mode, that is an event without data. */
  static byte[] value(ConsumerRecord<byte[], byte[]> record) {
    byte @Nullable [] value = record.value();
    return value == null ? new byte[0] : value;
  }

  /** Reads the attributes and returns the content type of the value. */
  private static @Nullable String readAttributes(
      Headers headers, byte[] value, EventAttributes into) throws InvalidAttribute {
    String contentType = BinaryMode.contentType(headers);
    boolean declared = MediaTypes.isJsonEvent(contentType);
    if (declared || looksStructured(headers, contentType, value)) {
      StructuredMode.read(value, into);
      BinaryMode.readTimes(headers, into);
      return declared ? contentType : JsonEvent.CONTENT_TYPE;
    }
    BinaryMode.read(headers, into);
    if (contentType != null && MediaTypes.of(contentType).startsWith(EVENT_TYPES)) {
      throw new InvalidAttribute(
          BinaryMode.CONTENT_TYPE,
          WireText.quote(contentType) + " can't be read; " + JsonEvent.CONTENT_TYPE + " can");
    }
    return BinaryMode.dataContentType(contentType, into);
  }

  private static boolean looksStructured(
      Headers headers, @Nullable String contentType, byte[] value) {
    if (BinaryMode.hasVersion(headers)
        || (contentType != null && BinaryMode.hasAnyVersion(headers))
        || JsonEvent.firstByte(value) != '{') {
      return false;
    }
    return !BinaryMode.hasAttributes(headers) || Wrapping.mentionsVersion(value);
  }

  /** Null if the record is an event, or its value is not expected to be one. */
  private static @Nullable Wrapping wrapping(
      ConsumerRecord<byte[], byte[]> record,
      @Nullable String contentType,
      EventAttributes attributes) {
    return attributes.get(EventAttributes.SPEC_VERSION) == null
            && (MediaTypes.isJsonEvent(contentType) || !BinaryMode.hasAttributes(record.headers()))
        ? Wrapping.of(value(record))
        : null;
  }

  static RecordEnvelope envelope(ConsumerRecord<byte[], byte[]> record) {
    List<RecordEnvelope.Header> headers = new ArrayList<>();
    for (Header header : record.headers()) {
      headers.add(new RecordEnvelope.Header(header.key(), header.value()));
    }
    return new RecordEnvelope(record.key(), headers);
  }
}
