package io.escapement.dispatcher;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The result of a call.
 *
 * @deprecated Use {@link io.escapement.api.SendResult}.
 */
@Deprecated
public sealed interface SendResult {

  record Accepted(@Nullable String messageId) implements SendResult {}

  record Replayed(@Nullable String messageId) implements SendResult {}

  record Refused(String why, @Nullable Duration retryAfter) implements SendResult {}

  record Unauthorized(String why, boolean surelyNot, @Nullable Duration retryAfter)
      implements SendResult {}

  record Rejected(String why) implements SendResult {}

  record Timeout(String why) implements SendResult {}

  record IoError(String why) implements SendResult {}

  record Unclear(String why) implements SendResult {}
}
