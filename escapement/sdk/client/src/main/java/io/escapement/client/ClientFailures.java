package io.escapement.client;

import java.util.List;
import java.util.Locale;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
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
    // A user who may write no topic gets no producer id, which is a denial on the cluster.
    if (root(failure) instanceof AuthorizationException) {
      return denial("Write", topic);
    }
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

  static String denial(String operation, String topic) {
    return "Kafka denies this user "
        + operation
        + " on topic "
        + topic
        + "; grant it with an ACL, or correct the prefix";
  }

  /** Why the consumer fails, before or after its first connection. */
  static String connecting(RuntimeException failure, boolean connected) {
    if (failure instanceof AuthenticationException) {
      // The message of a failed TLS handshake has no reason.
      return "authentication failed: " + root(failure).getMessage();
    }
    return connected && !(failure instanceof AuthorizationException)
        ? failure.toString()
        : String.valueOf(failure.getMessage());
  }

  /** Why Kafka's client can't be created. The cause is left out if it may quote a password. */
  static IllegalArgumentException settings(RuntimeException failure) {
    for (StackTraceElement frame : root(failure).getStackTrace()) {
      if (frame.getClassName().endsWith(".JaasConfig")) {
        return new IllegalArgumentException(
            "Kafka's settings: sasl.jaas.config can't be parsed; write it as: LOGIN_MODULE required"
                + " username=\"...\" password=\"...\";");
      }
    }
    Throwable cause = failure.getCause() == null ? failure : failure.getCause();
    String detail = cause.getCause() == null ? cause.getMessage() : root(cause).toString();
    return new IllegalArgumentException("Kafka's settings: " + detail, failure);
  }

  private static Throwable root(Throwable failure) {
    Throwable root = failure;
    for (int i = 0; i < MAX_CAUSES && root.getCause() != null; i++) {
      root = root.getCause();
    }
    return root;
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
