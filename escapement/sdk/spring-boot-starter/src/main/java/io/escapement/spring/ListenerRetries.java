package io.escapement.spring;

import io.escapement.listener.RetryKind;
import java.time.Duration;
import org.springframework.kafka.listener.CommonErrorHandler;

/**
 * Retries the failed records of Spring Kafka listeners as tasks, while their partitions go on. A
 * retry calls only the listener that failed, on a dispatcher's thread and out of order. {@code
 * docs/guides/listener-retries.md} has the limits.
 *
 * {@snippet :
 * @Bean
 * CommonErrorHandler retries() {
 *   return ListenerRetries.errorHandler();
 * }
 * }
 */
public final class ListenerRetries {

  private ListenerRetries() {}

  /** An error handler with 20 retries, and a backoff from 1 second to 5 minutes. */
  public static CommonErrorHandler errorHandler() {
    return errorHandler(20, Duration.ofSeconds(1), Duration.ofMinutes(5));
  }

  /**
   * An error handler, which works only as a bean. An application can have one.
   *
   * @param retries how often a record is tried after its delivery from Kafka, from 1 to 1,000. It
   *     is then quarantined
   * @param backoff the wait before the first and the second retry; it then doubles
   * @param maxBackoff the longest wait, at most seven days
   * @throws IllegalArgumentException if a value is out of range
   */
  public static CommonErrorHandler errorHandler(
      int retries, Duration backoff, Duration maxBackoff) {
    return new ListenerRetriesBean(new RetryKind(retries, backoff, maxBackoff));
  }
}
