package io.escapement.assembly;

import io.escapement.doctor.Finding;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A command can't be completed. The message is shown to the user without a stack trace. */
public final class CommandFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean usageError;

  private CommandFailure(String message, boolean usageError, @Nullable Throwable cause) {
    super(message, cause);
    this.usageError = usageError;
  }

  public CommandFailure(String message) {
    this(message, false, null);
  }

  public CommandFailure(String message, Throwable cause) {
    this(message, false, cause);
  }

  /** An argument is wrong, so the same command would fail again. */
  public static CommandFailure usageError(String message, @Nullable Throwable cause) {
    return new CommandFailure(message, true, cause);
  }

  /** The message has one line for each error. */
  public static void throwIfAny(List<Finding> errors) {
    if (!errors.isEmpty()) {
      throw new CommandFailure(
          errors.stream()
              .map(error -> error.subject() + ": " + error.message())
              .collect(Collectors.joining(System.lineSeparator())));
    }
  }

  static void throwIfAny(String errors) {
    if (!errors.isEmpty()) {
      throw new CommandFailure(errors);
    }
  }

  public boolean isUsageError() {
    return usageError;
  }
}
