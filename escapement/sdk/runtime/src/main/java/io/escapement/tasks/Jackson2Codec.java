package io.escapement.tasks;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.escapement.dispatcher.BundledJson;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/** Converts payloads with Jackson 2. */
public final class Jackson2Codec implements PayloadCodec {

  // No field or method has a type of Jackson, so that this class works without it.
  final JsonMapping mapping;

  /** Uses the application's mapper, and does not change it. */
  public Jackson2Codec(ObjectMapper mapper) {
    this.mapping = new OwnMapper(mapper);
  }

  /**
   * Uses the modules on the class path, writes times as text, and ignores unknown members. Without
   * Jackson 2 on the class path, it uses the starter's own copy.
   */
  public Jackson2Codec() {
    this.mapping = hasJackson() ? OwnMapper.withDefaults() : new BundledMapper();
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
    return writeResult(task);
  }

  @Override
  public <T extends Record> @Nullable T read(byte[] json, Class<T> type) throws IOException {
    return readResult(json, type);
  }

  @Override
  public @Nullable Record readGeneric(byte[] json, ParameterizedType type) throws IOException {
    return (Record) mapping.read(json, type, true);
  }

  @Override
  public byte[] writeResult(Object result) throws IOException {
    return mapping.write(result, false);
  }

  @Override
  @SuppressWarnings("unchecked") // Class.cast fails for the classes of primitives.
  public <R> @Nullable R readResult(byte[] json, Class<R> type) throws IOException {
    return (R) mapping.read(json, type, true);
  }

  private record OwnMapper(ObjectMapper mapper) implements JsonMapping {
    static JsonMapping withDefaults() {
      return new OwnMapper(
          JsonMapper.builder()
              .findAndAddModules()
              .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
              .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
              .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
              .build());
    }

    @Override
    public byte[] write(Object value, boolean withZones) throws IOException {
      ObjectWriter writer = mapper.writer();
      if (withZones) {
        writer =
            writer
                .with(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
                .without(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .without(SerializationFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE);
      }
      return writer.writeValueAsBytes(value);
    }

    @Override
    public @Nullable Object read(byte[] json, Type type, boolean withZones) throws IOException {
      ObjectReader reader =
          mapper
              .readerFor(mapper.constructType(type))
              .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
              // The record may have gained components since the task was stored.
              .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
              .without(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES);
      if (withZones) {
        reader = reader.without(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
      }
      return reader.readValue(json);
    }
  }

  private record BundledMapper() implements JsonMapping {
    @Override
    public byte[] write(Object value, boolean withZones) throws IOException {
      return BundledJson.write(value, withZones);
    }

    @Override
    public @Nullable Object read(byte[] json, Type type, boolean withZones) throws IOException {
      return BundledJson.read(json, type, withZones);
    }
  }
}
