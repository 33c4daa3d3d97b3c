package io.escapement.tasks;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.escapement.dispatcher.BundledJson;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Converts payloads with Jackson 2. */
public final class Jackson2Codec implements PayloadCodec {

  // No field or method has a type of Jackson, so that this class works without it.
  private final ValueCodec codec;

  /** Uses the application's mapper, and does not change it. */
  public Jackson2Codec(ObjectMapper mapper) {
    this.codec = new MapperCodec(mapper);
  }

  /**
   * Uses the modules on the class path, writes times as text, and ignores unknown members. Without
   * Jackson 2 on the class path, it uses the starter's own copy.
   */
  public Jackson2Codec() {
    this.codec = hasJackson() ? MapperCodec.withDefaults() : new BundledCodec();
  }

  private static boolean hasJackson() {
    try {
      Class.forName("com.fasterxml.jackson.databind.ObjectMapper");
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  @Override
  public byte[] write(Record task) throws IOException {
    return codec.write(task);
  }

  @Override
  public <T extends Record> @Nullable T read(byte[] json, Class<T> type) throws IOException {
    return codec.read(json, type);
  }

  @Override
  public byte[] writeResult(Object result) throws IOException {
    return codec.write(result);
  }

  @Override
  public <R> @Nullable R readResult(byte[] json, Class<R> type) throws IOException {
    return codec.read(json, type);
  }

  private interface ValueCodec {
    byte[] write(Object value) throws IOException;

    <T> @Nullable T read(byte[] json, Class<T> type) throws IOException;
  }

  private record MapperCodec(ObjectMapper mapper) implements ValueCodec {
    static ValueCodec withDefaults() {
      return new MapperCodec(
          JsonMapper.builder()
              .findAndAddModules()
              .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
              .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
              .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
              .build());
    }

    @Override
    public byte[] write(Object value) throws IOException {
      return mapper.writeValueAsBytes(value);
    }

    @Override
    public <T> @Nullable T read(byte[] json, Class<T> type) throws IOException {
      return mapper
          .readerFor(type)
          .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          // The record may have gained components since the task was stored.
          .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .without(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
          .readValue(json);
    }
  }

  private record BundledCodec() implements ValueCodec {
    @Override
    public byte[] write(Object value) throws IOException {
      return BundledJson.write(value);
    }

    @Override
    public <T> @Nullable T read(byte[] json, Class<T> type) throws IOException {
      return BundledJson.read(json, type);
    }
  }
}
