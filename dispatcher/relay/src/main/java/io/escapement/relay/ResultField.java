package io.escapement.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.io.SerializedString;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A task's result in its outcome. JSON is embedded unchanged. Other bytes go in Base64, and so does
 * JSON that could keep a client's parser from reading the rest of the event.
 */
final class ResultField {

  private static final int MAX_DEPTH = 100;

  /** Its other limits are Jackson's defaults, as in the Java client. */
  private static final JsonFactory STRICT =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CHARSET_DETECTION)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
          .build();

  private ResultField() {}

  /** An empty result stands for one that is too large. */
  static void write(JsonGenerator json, byte[] result) throws IOException {
    if (result.length == 0) {
      json.writeBooleanField("resultWithheld", true);
      return;
    }
    String text = asJson(result);
    if (text == null) {
      json.writeBinaryField("resultBase64", result);
    } else {
      json.writeFieldName("result");
      json.writeRawValue(new SerializedString(text));
    }
  }

  /** Null unless the bytes are exactly one JSON value in UTF-8. */
  private static @Nullable String asJson(byte[] bytes) {
    try (JsonParser parser = STRICT.createParser(bytes)) {
      String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      boolean hasValue = parser.nextToken() != null;
      return hasValue && parser.skipChildren().nextToken() == null ? text : null;
    } catch (IOException | RuntimeException e) {
      return null;
    }
  }
}
