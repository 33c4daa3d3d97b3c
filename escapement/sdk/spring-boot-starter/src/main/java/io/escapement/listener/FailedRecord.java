package io.escapement.listener;

import io.escapement.tasks.TaskKind;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.Deserializer;
import org.jspecify.annotations.Nullable;

/**
 * A record as the broker had it, and the listener that it failed in. Stored tasks have this form.
 * Bytes begin with {@code text:} if an operator can read them, and otherwise with {@code base64:}.
 */
@TaskKind("listener-retry")
public record FailedRecord(
    ListenerName listener,
    String topic,
    int partition,
    long offset,
    long timestamp,
    String timestampType,
    @Nullable String key,
    @Nullable String value,
    List<StoredHeader> headers) {

  /** Names may repeat. */
  public record StoredHeader(String name, @Nullable String value) {}

  private static final String TEXT = "text:";
  private static final String BASE64 = "base64:";

  /** Control characters, and what a decoder makes of invalid UTF-8. */
  private static final Pattern BINARY = Pattern.compile("[\\p{Cntrl}\\x{FFFD}&&[^\\t\\r\\n]]");

  static FailedRecord of(ListenerName listener, ConsumerRecord<byte[], byte[]> raw) {
    return new FailedRecord(
        listener,
        raw.topic(),
        raw.partition(),
        raw.offset(),
        raw.timestamp(),
        raw.timestampType().name(),
        encode(raw.key()),
        encode(raw.value()),
        Arrays.stream(raw.headers().toArray())
            .map(header -> new StoredHeader(header.key(), encode(header.value())))
            .toList());
  }

  /** As in a consumer, deserializers may change the headers, and are not called for null. */
  ConsumerRecord<Object, Object> deserialize(Deserializer<?> keys, Deserializer<?> values) {
    Headers copy = new RecordHeaders();
    headers.forEach(header -> copy.add(header.name(), decode(header.value())));
    byte[] keyBytes = decode(key);
    byte[] valueBytes = decode(value);
    return new ConsumerRecord<>(
        topic,
        partition,
        offset,
        timestamp,
        TimestampType.valueOf(timestampType),
        keyBytes == null ? ConsumerRecord.NULL_SIZE : keyBytes.length,
        valueBytes == null ? ConsumerRecord.NULL_SIZE : valueBytes.length,
        keyBytes == null ? null : keys.deserialize(topic, copy, ByteBuffer.wrap(keyBytes)),
        valueBytes == null ? null : values.deserialize(topic, copy, ByteBuffer.wrap(valueBytes)),
        copy,
        Optional.empty());
  }

  private static @Nullable String encode(byte @Nullable [] bytes) {
    if (bytes == null) {
      return null;
    }
    String text = new String(bytes, StandardCharsets.UTF_8);
    return BINARY.matcher(text).find()
        ? BASE64 + Base64.getEncoder().encodeToString(bytes)
        : TEXT + text;
  }

  private static byte @Nullable [] decode(@Nullable String stored) {
    if (stored == null) {
      return null;
    }
    return stored.startsWith(TEXT)
        ? stored.substring(TEXT.length()).getBytes(StandardCharsets.UTF_8)
        : Base64.getDecoder().decode(stored.substring(BASE64.length()));
  }
}
