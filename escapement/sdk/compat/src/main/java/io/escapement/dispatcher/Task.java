package io.escapement.dispatcher;

import io.escapement.event.EventData;
import io.escapement.event.JsonEvent;
import io.escapement.event.JsonMember;
import io.escapement.event.MalformedEventException;
import io.escapement.event.MediaTypes;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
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

  /** Unlike the new API, a JSON string loses its quotes here, and JSON's null is empty. */
  public byte[] data() {
    if (!MediaTypes.isJsonEvent(contentType)) {
      return value.clone();
    }
    EventData.Members members = new EventData.Members();
    try {
      JsonEvent.forEachMember(value, members::add);
      if (members.base64() != null) {
        return members.data().bytes();
      }
    } catch (MalformedEventException e) {
      throw notStructured(e);
    }
    JsonMember data = members.value();
    if (data == null) {
      return new byte[0];
    }
    String text = data.text();
    return text == null ? data.json() : text.getBytes(StandardCharsets.UTF_8);
  }

  /** Unlike the new API, this is JSON for every structured event that names no type. */
  public @Nullable String dataContentType() {
    try {
      String type = EventData.of(contentType, value).contentType();
      return type == null && MediaTypes.isJsonEvent(contentType) ? MediaTypes.JSON : type;
    } catch (MalformedEventException e) {
      throw notStructured(e);
    }
  }

  private IllegalArgumentException notStructured(MalformedEventException cause) {
    return new IllegalArgumentException("task " + id + ": not a structured event", cause);
  }
}
