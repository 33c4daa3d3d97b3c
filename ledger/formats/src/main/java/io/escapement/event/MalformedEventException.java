package io.escapement.event;

/** A value is not a JSON event. The message is the cause, without any part of the value. */
public final class MalformedEventException extends Exception {

  private static final long serialVersionUID = 1L;

  private final int offset;

  MalformedEventException(String cause) {
    this(cause, -1);
  }

  MalformedEventException(String cause, int offset) {
    super(cause, null, false, false);
    this.offset = offset;
  }

  /** The index of the character near a syntax error; -1 for other causes. */
  public int offset() {
    return offset;
  }
}
