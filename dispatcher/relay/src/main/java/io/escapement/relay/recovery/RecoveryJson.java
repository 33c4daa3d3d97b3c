package io.escapement.relay.recovery;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;

/** The format of what the recovery stores in the position's topic. */
final class RecoveryJson {

  private static final ObjectMapper JSON = new ObjectMapper();

  private RecoveryJson() {}

  static byte[] write(Object value) {
    try {
      return JSON.writeValueAsBytes(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static <T> T read(byte[] json, Class<T> type) {
    try {
      return JSON.readValue(json, type);
    } catch (IOException e) {
      throw new RecoveryException(
          "a record in the relay's position topic can't be read; only relays may write to it", e);
    }
  }
}
