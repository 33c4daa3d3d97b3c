package io.escapement.tasks;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Converts payloads with Jackson 2. */
public final class Jackson2Codec implements PayloadCodec {

  private final ObjectMapper mapper;

  /** Uses the application's mapper, and does not change it. */
  public Jackson2Codec(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  /** Uses the modules on the class path, writes times as text, and ignores unknown members. */
  public Jackson2Codec() {
    this(
        JsonMapper.builder()
            .findAndAddModules()
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
            .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build());
  }

  @Override
  public byte[] write(Record task) throws IOException {
    return mapper.writeValueAsBytes(task);
  }

  @Override
  public <T extends Record> @Nullable T read(byte[] json, Class<T> type) throws IOException {
    return mapper
        .readerFor(type)
        .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .readValue(json);
  }
}
