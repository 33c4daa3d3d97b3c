package io.escapement.api;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The result of a call. Return {@link Refused} or {@link Rejected} only if the system certainly did
 * not accept the call. If in doubt, return {@link Timeout}, {@link IoError} or {@link Unclear}; the
 * channel's contract then decides whether the call is repeated.
 */
public sealed interface SendResult {

  /**
   * The call was accepted.
   *
   * @param messageId the provider's id of the message; null if it gave none
   */
  record Accepted(@Nullable String messageId) implements SendResult {}

  /**
   * The provider recognised the idempotency key: an earlier call of the task was accepted.
   *
   * @param messageId the provider's id of the message; null if it gave none
   */
  record Replayed(@Nullable String messageId) implements SendResult {}

  /**
   * Certainly not accepted. The task is retried.
   *
   * @param retryAfter the shortest wait that the provider asked for; null if none
   */
  record Refused(String why, @Nullable Duration retryAfter) implements SendResult {}

  /**
   * The provider does not accept our credentials. Five such results in a row pause the channel
   * until an operator resumes it.
   *
   * @param surelyNot whether the call was certainly not accepted: it then counts as {@link
   *     Refused}, otherwise as {@link Unclear}
   * @param retryAfter the shortest wait that the provider asked for; null if none
   */
  record Unauthorized(String why, boolean surelyNot, @Nullable Duration retryAfter)
      implements SendResult {}

  /** Certainly not accepted, and neither would a retry be. The task is not retried. */
  record Rejected(String why) implements SendResult {}

  /** No response in time. The call may have been accepted. */
  record Timeout(String why) implements SendResult {}

  /** The connection broke after something was sent. The call may have been accepted. */
  record IoError(String why) implements SendResult {}

  /** The response does not show whether the call was accepted. */
  record Unclear(String why) implements SendResult {}
}
