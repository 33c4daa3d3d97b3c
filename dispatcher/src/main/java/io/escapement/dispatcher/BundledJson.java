package io.escapement.dispatcher;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the dispatcher's Jackson, for code that must work if the application has none.
 * The starter relocates Jackson's packages, so no signature here may use its types.
 */
public final class BundledJson {
  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          .findAndAddModules()
          .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
          .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private BundledJson() {}

  public static byte[] write(Object value) throws IOException {
    return MAPPER.writeValueAsBytes(value);
  }

  /** {@code withZones} adds the region to each {@code ZonedDateTime}. */
  public static byte[] write(Object value, boolean withZones) throws IOException {
    return withZones
        ? MAPPER
            .writer()
            .with(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
            .writeValueAsBytes(value)
        : write(value);
  }

  public static <T> @Nullable T read(byte[] json, Class<T> type) throws IOException {
    return MAPPER.readValue(json, type);
  }

  /** Without {@code withZones}, times are converted to UTC. */
  public static @Nullable Object read(byte[] json, Type type, boolean withZones)
      throws IOException {
    ObjectReader reader = MAPPER.readerFor(MAPPER.constructType(type));
    return (withZones
            ? reader.without(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            : reader)
        .readValue(json);
  }

  /** Ignores white space and the order of members. */
  public static boolean same(byte[] one, byte[] other) throws IOException {
    ObjectReader trees = MAPPER.reader().with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);
    return trees.readTree(one).equals(trees.readTree(other));
  }
}
