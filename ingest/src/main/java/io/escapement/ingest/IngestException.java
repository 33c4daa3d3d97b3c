package io.escapement.ingest;

import org.jspecify.annotations.Nullable;

/** Ingest can't run as configured. The message is one line that names the setting and the fix. */
public final class IngestException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  IngestException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
