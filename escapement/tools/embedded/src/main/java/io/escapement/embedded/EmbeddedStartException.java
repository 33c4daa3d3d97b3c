package io.escapement.embedded;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** An embedded server can't start. */
public final class EmbeddedStartException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public enum Reason {
    POSTGRES_PORT_TAKEN,
    KAFKA_PORT_TAKEN,
    DIRECTORY_NOT_WRITABLE,
    DIRECTORY_IN_USE,
    /** The directory's data was written by another version of PostgreSQL. */
    DIRECTORY_OF_OTHER_VERSION,
    /** The distribution was built without the servers. */
    SERVERS_LEFT_OUT,
    SERVER_FAILED
  }

  private final Reason reason;

  EmbeddedStartException(Reason reason, String message) {
    this(reason, message, null);
  }

  EmbeddedStartException(Reason reason, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  static EmbeddedStartException notWritable(Path directory, Exception cause) {
    return new EmbeddedStartException(
        Reason.DIRECTORY_NOT_WRITABLE, directory + " can't be written: " + cause, cause);
  }

  public Reason reason() {
    return reason;
  }
}
