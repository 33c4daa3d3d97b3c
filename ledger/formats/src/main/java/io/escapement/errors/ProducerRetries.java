package io.escapement.errors;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Thins out the warnings that Kafka's producer logs for each retry of a batch. Ours retry after a
 * few milliseconds, and a busy broker asks for that while it finishes the previous transaction.
 */
public final class ProducerRetries {

  private static final String LOGGER = "org.apache.kafka.clients.producer.internals.Sender";

  /** With the default of {@code retries}, the attempts left count down from the largest int. */
  private static final Pattern RETRY =
      Pattern.compile(", retrying \\((214\\d{7}) attempts left\\)");

  /** A batch is out of order if the one before it is being retried. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "CONCURRENT_TRANSACTIONS|OUT_OF_ORDER_SEQUENCE_NUMBER|COORDINATOR_LOAD_IN_PROGRESS"
              + "|NOT_COORDINATOR|NOT_LEADER_OR_FOLLOWER");

  private static final int RETRIES_PER_LINE = 50;

  private ProducerRetries() {}

  /**
   * Whether a line is not worth logging. Every 50th retry of a batch is, and the first unless its
   * error is part of normal operation.
   */
  public static boolean isNoise(String logger, @Nullable String message) {
    if (message == null || !logger.equals(LOGGER)) {
      return false;
    }
    Matcher retry = RETRY.matcher(message);
    if (!retry.find()) {
      // It follows each retry for this error.
      return message.contains("Received invalid metadata error")
          && message.contains("NotLeaderOrFollowerException");
    }
    long number = Integer.MAX_VALUE - Long.parseLong(retry.group(1));
    return number == 1 ? HARMLESS.matcher(message).find() : number % RETRIES_PER_LINE != 0;
  }
}
