package io.escapement.tasks;

import java.io.IOException;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * A Jackson mapper of either version. With {@code withZones}, times keep their offsets and regions.
 * Otherwise the mapper's settings apply, which by default drop regions and read all times as UTC.
 */
interface JsonMapping {

  byte[] write(Object value, boolean withZones) throws IOException;

  @Nullable Object read(byte[] json, Type type, boolean withZones) throws IOException;

  /** Returns null for an application's own codec. */
  static @Nullable JsonMapping of(PayloadCodec codec) {
    if (codec instanceof Jackson2Codec jackson) {
      return jackson.mapping;
    }
    return codec instanceof Jackson3Codec jackson ? jackson.mapping : null;
  }
}
