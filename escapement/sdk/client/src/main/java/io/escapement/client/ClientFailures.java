package io.escapement.client;

import io.escapement.errors.KafkaErrors;
import java.util.List;

/** Turns failures of Kafka's producer and consumer into reasons that name the cause and the fix. */
final class ClientFailures {

  private record Codec(String name, String library, String classNames) {}

  private static final List<Codec> CODECS =
      List.of(
          new Codec("lz4", "lz4-java", "lz4|jpountz"),
          new Codec("zstd", "zstd-jni", "zstd"),
          new Codec("snappy", "snappy-java", "snappy"));

  private ClientFailures() {}

  /** Why a record with a value of this many bytes was not stored. */
  static String sending(Exception failure, String topic, int bytes) {
    // A user who may write no topic gets no producer id, which is a denial on the cluster.
    if (KafkaErrors.isDenial(KafkaErrors.root(failure))) {
      return denial("Write", topic);
    }
    if (!KafkaErrors.isTooLarge(failure)) {
      return "Kafka has not confirmed it: " + failure.getMessage();
    }
    return "its value of "
        + bytes
        + " bytes is too large for Kafka; raise "
        + KafkaErrors.exceededLimit(failure, topic, "")
        + ", and the ledger's max_payload_bytes with set_limits() if that is lower";
  }

  static String denial(String operation, String topic) {
    return KafkaErrors.denial(operation, "topic " + topic, "the prefix");
  }

  /** Why the consumer fails, before or after its first connection. */
  static String connecting(RuntimeException failure, boolean connected) {
    if (KafkaErrors.isAuthenticationFailure(failure)) {
      return KafkaErrors.authentication(failure, "");
    }
    return connected && !KafkaErrors.isDenial(failure)
        ? failure.toString()
        : String.valueOf(failure.getMessage());
  }

  /** Why Kafka's client can't be created. */
  static IllegalArgumentException settings(RuntimeException failure) {
    return new IllegalArgumentException(
        "Kafka's settings: " + KafkaErrors.wrongSetting(failure, ""),
        KafkaErrors.mayQuotePassword(failure) ? null : failure);
  }

  /** Why records could not be read. Kafka's own message leaves out the cause. */
  static String reading(Throwable failure) {
    for (Throwable cause : KafkaErrors.chain(failure)) {
      for (Codec codec : CODECS) {
        if (cause instanceof LinkageError
            && String.valueOf(cause.getMessage())
                .matches("(?is).*(" + codec.classNames() + ").*")) {
          return "records are compressed with %s, whose library can't be loaded (%s); put %s, a dependency of kafka-clients, on the class path"
              .formatted(codec.name(), cause, codec.library());
        }
      }
    }
    return KafkaErrors.root(failure).toString();
  }
}
