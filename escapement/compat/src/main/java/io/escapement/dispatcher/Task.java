package io.escapement.dispatcher;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of one task. {@code value} is the request's record value, byte for byte; {@link
 * #data} takes the data out of a structured event.
 *
 * @deprecated Use {@link io.escapement.api.Task}.
 */
@Deprecated
public record Task(
    long id,
    int attempt,
    int triesLeft,
    String tenant,
    String kind,
    String source,
    String eventId,
    @Nullable String subject,
    Instant dueAt,
    Instant claimedAt,
    String idempotencyKey,
    @Nullable String contentType,
    byte[] value) {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String STRUCTURED = "application/cloudevents+json";

  public byte[] data() {
    if (!isStructured()) {
      return value.clone();
    }
    try {
      JsonNode event = JSON.readTree(value);
      JsonNode encoded = event.get("data_base64");
      if (encoded != null && !encoded.isNull()) {
        return encoded.binaryValue();
      }
      JsonNode data = event.get("data");
      if (data == null || data.isNull()) {
        return new byte[0];
      }
      return data.isTextual()
          ? data.textValue().getBytes(StandardCharsets.UTF_8)
          : JSON.writeValueAsBytes(data);
    } catch (IOException e) {
      throw notStructured(e);
    }
  }

  public @Nullable String dataContentType() {
    if (!isStructured()) {
      return contentType;
    }
    try {
      return JSON.readTree(value).path("datacontenttype").asText("application/json");
    } catch (IOException e) {
      throw notStructured(e);
    }
  }

  private boolean isStructured() {
    return contentType != null && contentType.toLowerCase(Locale.ROOT).startsWith(STRUCTURED);
  }

  private IllegalArgumentException notStructured(IOException cause) {
    return new IllegalArgumentException("task " + id + ": not a structured event", cause);
  }
}
