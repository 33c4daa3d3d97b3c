package io.escapement.tasks;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Converts records to JSON in UTF-8 and back. Many threads call it at once. */
public interface PayloadCodec {

  byte[] write(Record task) throws IOException;

  /**
   * Reads exactly one JSON value, and throws any exception if it does not fit or text follows it.
   *
   * @return null for JSON's {@code null}
   */
  <T extends Record> @Nullable T read(byte[] json, Class<T> type) throws IOException;
}
