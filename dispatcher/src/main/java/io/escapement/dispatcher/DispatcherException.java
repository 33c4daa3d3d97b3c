package io.escapement.dispatcher;

/** The configuration is unusable. The message is one line that names the setting and the fix. */
public final class DispatcherException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public DispatcherException(String message) {
    super(message);
  }

  public DispatcherException(String message, Throwable cause) {
    super(message, cause);
  }
}
