package io.escapement.tasks;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/** Converts payloads with Jackson 3, which the application must have on its class path. */
public final class Jackson3Codec implements PayloadCodec {

  final OwnMapper mapping;

  /** Uses the application's mapper. */
  public Jackson3Codec(ObjectMapper mapper) {
    this.mapping = new OwnMapper(mapper);
  }

  /** Uses Jackson's defaults and the modules on the class path. */
  public Jackson3Codec() {
    this(JsonMapper.builder().findAndAddModules().build());
  }

  @Override
  public byte[] write(Record task) {
    return writeResult(task);
  }

  @Override
  public <T extends Record> @Nullable T read(byte[] json, Class<T> type) {
    return readResult(json, type);
  }

  @Override
  public @Nullable Record readGeneric(byte[] json, ParameterizedType type) {
    return (Record) mapping.read(json, type, true);
  }

  @Override
  public byte[] writeResult(Object result) {
    return mapping.write(result, false);
  }

  @Override
  @SuppressWarnings("unchecked") // Class.cast fails for the classes of primitives.
  public <R> @Nullable R readResult(byte[] json, Class<R> type) {
    return (R) mapping.read(json, type, true);
  }

  record OwnMapper(ObjectMapper mapper) implements JsonMapping {
    @Override
    public byte[] write(Object value, boolean withZones) {
      ObjectWriter writer = mapper.writer();
      if (withZones) {
        writer =
            writer
                .with(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
                .without(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                .without(DateTimeFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE);
      }
      return writer.writeValueAsBytes(value);
    }

    @Override
    public @Nullable Object read(byte[] json, Type type, boolean withZones) {
      ObjectReader reader =
          mapper
              .readerFor(mapper.constructType(type))
              .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
              // The record may have gained components since the task was stored.
              .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
              .without(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES);
      if (withZones) {
        reader = reader.without(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
      }
      return reader.readValue(json);
    }
  }
}
