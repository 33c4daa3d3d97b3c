package io.escapement.ingest.read;

import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.RecordEnvelope;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the memory of one poll. Kafka limits only the compressed size of records, and a thousand
 * times as much can come out of them.
 *
 * <p>Values over the ledger's limit are dropped while they are read, and their records are refused.
 * When the others reach the budget, an exception ends the poll: the consumer returns the records
 * before it, and reads on from there with the next poll.
 *
 * <p>Threads: only that of the consumer.
 */
public final class PollBudget implements Deserializer<byte[]> {

  private static final long BYTES = 16 << 20;

  private final TopicNames topics;
  private long used;
  private int maxValueBytes;

  public PollBudget(TopicNames topics) {
    this.topics = topics;
  }

  /** Must be called before each poll. */
  public void begin(int maxPayloadBytes) {
    used = 0;
    maxValueBytes = maxPayloadBytes;
  }

  /** Whether the last poll has read so little that a whole further one may share its batch. */
  public boolean isHardlyUsed() {
    return used < BYTES / 16;
  }

  /** Reads a value. */
  @Override
  public byte @Nullable [] deserialize(String topic, Headers headers, @Nullable ByteBuffer value) {
    if (used >= BYTES) {
      throw new SerializationException("enough for one poll");
    }
    for (Header header : headers) {
      // Reading a header copies it. Until then, it keeps the whole record in memory.
      byte @Nullable [] content = header.value();
      used += header.key().length() + (content == null ? 0 : content.length);
    }
    return take(
        value,
        topics.hasDelayedRecords(topic) ? DelayedReader.keptBytes(maxValueBytes) : maxValueBytes);
  }

  /** Reads a key. One that would not fit into a dead letter is dropped. */
  public byte @Nullable [] key(@Nullable ByteBuffer key) {
    return take(key, RecordEnvelope.MAX_BYTES);
  }

  private byte @Nullable [] take(@Nullable ByteBuffer data, int limit) {
    if (data == null || data.remaining() > limit) {
      return null;
    }
    used += data.remaining();
    return Utils.toArray(data);
  }

  @Override
  public byte @Nullable [] deserialize(String topic, byte @Nullable [] data) {
    throw new UnsupportedOperationException("records are read from buffers");
  }
}
