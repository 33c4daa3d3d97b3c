package io.escapement.console;

import org.jspecify.annotations.Nullable;

/** The console can't start. The message names the setting and the fix. */
public final class ConsoleException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  ConsoleException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
