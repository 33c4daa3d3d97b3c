package io.escapement.tasks;

import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import org.jspecify.annotations.Nullable;

/** Converts records and results to JSON in UTF-8 and back. Many threads call it at once. */
public interface PayloadCodec {

  byte[] write(Record task) throws IOException;

  /**
   * Reads exactly one JSON value, and throws any exception if it does not fit or text follows it.
   *
   * @return null for JSON's {@code null}
   */
  <T extends Record> @Nullable T read(byte[] json, Class<T> type) throws IOException;

  /** Like {@link #read}, for a record with type arguments. By default, they are ignored. */
  default @Nullable Record readGeneric(byte[] json, ParameterizedType type) throws IOException {
    return read(json, ((Class<?>) type.getRawType()).asSubclass(Record.class));
  }

  /** Writes a handler's result. By default, it must be a record. */
  default byte[] writeResult(Object result) throws IOException {
    if (result instanceof Record record) {
      return write(record);
    }
    throw new IOException("the codec writes only records; return one, or implement writeResult");
  }

  /** Like {@link #read}, for a result. By default, the type must be a record. */
  default <R> @Nullable R readResult(byte[] json, Class<R> type) throws IOException {
    if (type.isRecord()) {
      return type.cast(read(json, type.asSubclass(Record.class)));
    }
    throw new IOException("the codec reads only records; ask for one, or implement readResult");
  }
}
