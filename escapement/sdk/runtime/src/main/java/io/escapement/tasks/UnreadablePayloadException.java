package io.escapement.tasks;

import org.jspecify.annotations.Nullable;

/** The data of a task does not fit the record of its kind. */
public final class UnreadablePayloadException extends TaskException {

  private static final long serialVersionUID = 1L;

  UnreadablePayloadException(Class<?> type, String why, @Nullable Throwable cause) {
    super("the payload can't be read as " + type.getName() + ": " + why, cause);
  }
}
