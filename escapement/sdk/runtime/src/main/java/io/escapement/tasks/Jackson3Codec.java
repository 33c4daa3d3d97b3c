package io.escapement.tasks;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

/** Converts payloads with Jackson 3, which the application must have on its class path. */
public final class Jackson3Codec implements PayloadCodec {

  private final ObjectMapper mapper;

  /** Uses the application's mapper. */
  public Jackson3Codec(ObjectMapper mapper) {
    this.mapper = mapper;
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
  public byte[] writeResult(Object result) {
    return mapper.writeValueAsBytes(result);
  }

  @Override
  public <T extends Record> @Nullable T read(byte[] json, Class<T> type) {
    return readResult(json, type);
  }

  @Override
  public <R> @Nullable R readResult(byte[] json, Class<R> type) {
    return mapper
        .readerFor(type)
        .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        // The record may have gained components since the task was stored.
        .without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .without(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
        .readValue(json);
  }
}
