package io.escapement.event;

/** A value is not a JSON event. The message is the cause; it can contain parts of the value. */
public final class MalformedEventException extends Exception {

  private static final long serialVersionUID = 1L;

  MalformedEventException(String cause) {
    super(cause, null, false, false);
  }
}
