package io.escapement.embedded.stub;

import org.jspecify.annotations.Nullable;

/** The stub can't start. The message is one line with the cause and the fix. */
public final class StubStartException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean wrongUse;

  StubStartException(String message, boolean wrongUse, @Nullable Throwable cause) {
    super(message, cause);
    this.wrongUse = wrongUse;
  }

  /** Whether an argument is invalid on any host. */
  public boolean isWrongUse() {
    return wrongUse;
  }
}
