package io.escapement.errors;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.jspecify.annotations.Nullable;

/**
 * Classifies and explains Kafka's exceptions, for the client and all parts.
 *
 * <p>The predicates do not {@link #unwrap}: after one record has failed, a transactional producer
 * wraps that record's error for the others. A {@code prefix} is what users write before the names
 * of Kafka's settings.
 */
public final class KafkaErrors {

  /** Causes can form a cycle. */
  private static final int MAX_CAUSES = 20;

  private KafkaErrors() {}

  /** The failure itself, then its causes. */
  public static List<Throwable> chain(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .toList();
  }

  public static Throwable root(Throwable failure) {
    return chain(failure).getLast();
  }

  /** Skips the wrappers that futures and Kafka's clients put around an error. */
  public static Throwable unwrap(Throwable failure) {
    return chain(failure).stream()
        .filter(e -> e.getClass() != KafkaException.class && !(e instanceof ExecutionException))
        .findFirst()
        .orElse(root(failure));
  }

  /** Waits for the result of a request, and throws Kafka's own exception if it has failed. */
  public static <T> T await(@Nullable Future<T> request) {
    try {
      return Objects.requireNonNull(request).get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }

  public static boolean isTimeout(Throwable e) {
    return e instanceof TimeoutException || e instanceof java.util.concurrent.TimeoutException;
  }

  /** Includes a failed TLS handshake. */
  public static boolean isAuthenticationFailure(@Nullable Throwable e) {
    return e instanceof AuthenticationException;
  }

  /** An ACL is missing. */
  public static boolean isDenial(@Nullable Throwable e) {
    return e instanceof AuthorizationException;
  }

  /** A producer times out for a missing topic, and reports it as the cause. */
  public static boolean isMissingTopic(Throwable e) {
    return (isTimeout(e) ? e.getCause() : e) instanceof UnknownTopicOrPartitionException;
  }

  public static boolean isTooLarge(Throwable e) {
    return e instanceof RecordTooLargeException || e instanceof RecordBatchTooLargeException;
  }

  public static boolean isFenced(Throwable e) {
    return e instanceof ProducerFencedException || e instanceof InvalidProducerEpochException;
  }

  public static String denial(String operation, String resource, String topicsSetting) {
    return "Kafka denies this user %s on %s; grant it with an ACL, or correct %s"
        .formatted(operation, resource, topicsSetting);
  }

  /** The setting to raise for an error that {@link #isTooLarge}. */
  public static String exceededLimit(Throwable e, String topic, String prefix) {
    if (e instanceof RecordBatchTooLargeException) {
      return "segment.bytes of the topic " + topic;
    }
    // The producer's own checks name their setting; the broker's refusal has the same type.
    return Stream.of("max.request.size", "buffer.memory")
        .filter(String.valueOf(e.getMessage())::contains)
        .findFirst()
        .map(setting -> prefix + setting + " of the producer")
        .orElse("max.message.bytes of the topic " + topic);
  }

  /** The cause and the fix for an error that {@link #isAuthenticationFailure}. */
  public static String authentication(Throwable e, String prefix) {
    // The message of a failed TLS handshake has no reason.
    String detail = String.valueOf(root(e).getMessage());
    String text =
        switch (e) {
          case SslAuthenticationException ssl -> tls(detail);
          case UnsupportedSaslMechanismException sasl -> "%s; correct %ssasl.mechanism";
          case IllegalSaslStateException sasl ->
              "the broker's port does not expect SASL: %s; correct %ssecurity.protocol";
          default ->
              "authentication failed: %s; correct the user and the password in %ssasl.jaas.config";
        };
    return text.formatted(detail, prefix);
  }

  private static String tls(String detail) {
    if (detail.contains("certification path") || detail.contains("trust anchor")) {
      return "the broker's certificate is not from a trusted authority (%s); put that authority into %sssl.truststore.location";
    }
    if (detail.contains("subject alternative") || detail.contains("No name matching")) {
      return "the broker's certificate is for another host name (%s); connect by a name that it has";
    }
    return "the TLS handshake failed: %s; correct the %sssl settings";
  }

  /** Such a failure must not become the cause of another exception, or a log would show it. */
  public static boolean mayQuotePassword(Throwable failure) {
    return Arrays.stream(root(failure).getStackTrace())
        .anyMatch(frame -> frame.getClassName().endsWith(".JaasConfig"));
  }

  /** Why one of Kafka's clients could not be created. Quotes no password. */
  public static String wrongSetting(Throwable failure, String prefix) {
    if (mayQuotePassword(failure)) {
      return prefix
          + "sasl.jaas.config can't be parsed; write it as: LOGIN_MODULE required"
          + " username=\"...\" password=\"...\";";
    }
    Throwable root = root(failure);
    return chain(failure).size() > 2 ? root.toString() : String.valueOf(root.getMessage());
  }
}
