package io.escapement.tasks;

import org.jspecify.annotations.Nullable;

/**
 * A call of {@link Tasks} or {@link Schedules} has failed. If the cause is an {@link
 * java.sql.SQLException}, PostgreSQL has aborted the caller's transaction.
 */
public class TaskException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public TaskException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
