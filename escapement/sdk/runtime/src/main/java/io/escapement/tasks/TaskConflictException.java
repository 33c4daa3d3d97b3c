package io.escapement.tasks;

/** The id is known with other data. Nothing was changed, and the transaction can go on. */
public final class TaskConflictException extends TaskException {

  private static final long serialVersionUID = 1L;

  public TaskConflictException(String message) {
    super(message, null);
  }
}
