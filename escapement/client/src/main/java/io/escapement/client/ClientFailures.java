package io.escapement.client;

import java.util.List;
import java.util.Locale;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;

/** Turns failures of Kafka's producer and consumer into reasons that name the cause and the fix. */
final class ClientFailures {

  /**
   * @param marks parts of the names of its classes, in lower case
   */
  private record Codec(String name, String library, List<String> marks) {}

  private static final List<Codec> CODECS =
      List.of(
          new Codec("lz4", "lz4-java", List.of("lz4", "jpountz")),
          new Codec("zstd", "zstd-jni", List.of("zstd")),
          new Codec("snappy", "snappy-java", List.of("snappy")));

  /** Causes can form a cycle. */
  private static final int MAX_CAUSES = 20;

  private ClientFailures() {}

  /** Why a record with a value of this many bytes was not stored. */
  static String sending(Exception failure, String topic, int bytes) {
    String setting = sizeSetting(failure, topic);
    if (setting == null) {
      return "Kafka has not confirmed it: " + failure.getMessage();
    }
    return "its value of "
        + bytes
        + " bytes is too large for Kafka; raise "
        + setting
        + ", and the ledger's max_payload_bytes with set_limits() if that is lower";
  }

  private static @Nullable String sizeSetting(Exception failure, String topic) {
    if (failure instanceof RecordBatchTooLargeException) {
      return "segment.bytes of the topic " + topic;
    }
    if (!(failure instanceof RecordTooLargeException)) {
      return null;
    }
    // The producer's own checks name their setting; the broker's refusal has the same type.
    for (String setting :
        List.of(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, ProducerConfig.BUFFER_MEMORY_CONFIG)) {
      if (String.valueOf(failure.getMessage()).contains(setting)) {
        return setting + " in the client's Kafka settings";
      }
    }
    return "max.message.bytes of the topic " + topic;
  }

  /** Why records could not be read. Kafka's own message leaves out the cause. */
  static String reading(Throwable failure) {
    Throwable cause = failure;
    for (int i = 0; i < MAX_CAUSES; i++) {
      Codec codec = missingCodec(cause);
      if (codec != null) {
        return "records are compressed with "
            + codec.name()
            + ", whose library can't be loaded ("
            + cause
            + "); put "
            + codec.library()
            + ", a dependency of kafka-clients, on the class path";
      }
      Throwable next = cause.getCause();
      if (next == null) {
        break;
      }
      cause = next;
    }
    return cause.toString();
  }

  private static @Nullable Codec missingCodec(Throwable failure) {
    if (!(failure instanceof LinkageError)) {
      return null;
    }
    String message = String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT);
    return CODECS.stream()
        .filter(codec -> codec.marks().stream().anyMatch(message::contains))
        .findFirst()
        .orElse(null);
  }
}
