package io.escapement.relay.recovery;

import org.jspecify.annotations.Nullable;

/** The relay's term can't begin or continue. The message is one line with the cause. */
final class RecoveryException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  RecoveryException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
