package io.escapement.event;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * The data of a CloudEvent and its media type, as the JSON format of CloudEvents defines them.
 *
 * <p>The ledger's function {@code event_data} follows the same rules to recognise a replay. {@code
 * ReplayPostgresTest} compares the two.
 *
 * @param contentType null if the event names none and none is implied
 * @param bytes empty if the event has no data
 */
public record EventData(@Nullable String contentType, byte[] bytes) {

  public static final String DATA = "data";
  public static final String DATA_BASE64 = "data_base64";
  public static final String DATA_CONTENT_TYPE = "datacontenttype";

  /**
   * Takes the data out of a record's value. In binary mode it is the value itself.
   *
   * @throws MalformedEventException if the value should be a JSON event and is none
   */
  public static EventData of(@Nullable String contentType, byte[] value)
      throws MalformedEventException {
    if (!MediaTypes.isJsonEvent(contentType)) {
      return new EventData(contentType, value);
    }
    Members members = new Members();
    JsonEvent.forEachMember(value, members::add);
    return members.data();
  }

  /** Collects the members of an event that concern its data. Of equal names, the last counts. */
  public static final class Members {

    private @Nullable String contentType;
    private @Nullable JsonMember data;
    private @Nullable JsonMember base64;

    /** Other members are ignored. */
    public void add(JsonMember member) {
      switch (member.name()) {
        case DATA -> data = member;
        case DATA_BASE64 -> base64 = member.type() == JsonType.NULL ? null : member;
        case DATA_CONTENT_TYPE -> contentType = "".equals(member.text()) ? null : member.text();
        default -> {}
      }
    }

    /** The member {@code data}, unless it is absent or null. */
    public @Nullable JsonMember value() {
      return data == null || data.type() == JsonType.NULL ? null : data;
    }

    /** The member {@code data_base64}, unless it is absent or null. */
    public @Nullable JsonMember base64() {
      return base64;
    }

    /** The characters of {@code data} if it is a string that stands for text, not for JSON. */
    public @Nullable String text() {
      return data != null && data.type() == JsonType.STRING && !isJson() ? data.text() : null;
    }

    public EventData data() throws MalformedEventException {
      if (base64 != null) {
        return new EventData(contentType, decode(base64));
      }
      if (data == null || (data.type() == JsonType.NULL && !isJson())) {
        return new EventData(contentType, new byte[0]);
      }
      String text = text();
      return new EventData(
          contentType == null ? MediaTypes.JSON : contentType,
          text == null ? data.json() : text.getBytes(UTF_8));
    }

    private boolean isJson() {
      return contentType == null || MediaTypes.isJson(contentType);
    }

    private static byte[] decode(JsonMember base64) throws MalformedEventException {
      String text = base64.text();
      if (text == null || base64.type() != JsonType.STRING) {
        throw new MalformedEventException("not a string");
      }
      try {
        return Base64.getDecoder().decode(text);
      } catch (IllegalArgumentException e) {
        throw new MalformedEventException("not Base64");
      }
    }
  }
}
