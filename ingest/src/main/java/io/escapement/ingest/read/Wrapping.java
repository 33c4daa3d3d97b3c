package io.escapement.ingest.read;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.event.JsonEvent;
import io.escapement.event.JsonMember;
import io.escapement.event.MalformedEventException;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * What a serializer or a connector has put around an event. A wrapped event is refused, and the
 * receipt names the wrapping.
 *
 * @param problem the reason in the receipt: the name of the wrapping, and the fix
 * @param event what is inside, for the identity in the receipt; empty if it is not unpacked
 */
record Wrapping(String problem, byte[] event) {

  private static final String PLAIN = "send the JSON event with a string or byte serializer";
  private static final byte[] NOTHING = {};

  /** Bytes before the content: a marker and the schema's id. */
  private static final int REGISTRY_PREFIX = 5;

  private static final int GLUE_PREFIX = 18;

  /** Null if no wrapping is recognised in a value that is not an event. */
  static @Nullable Wrapping of(byte[] value) {
    if (startsWith(value, 0xFF, 0xFE)
        || startsWith(value, 0xFE, 0xFF)
        || startsWith(value, 0, '{')) {
      return utf16(new String(value, UTF_16));
    }
    if (startsWith(value, '{', 0)) {
      return utf16(new String(value, UTF_16LE));
    }
    if (value.length > REGISTRY_PREFIX && value[0] == 0) {
      return prefix("a Schema Registry prefix", value, REGISTRY_PREFIX);
    }
    if (value.length > GLUE_PREFIX && (startsWith(value, 3, 0) || startsWith(value, 3, 5))) {
      return prefix("a Glue Schema Registry prefix", value, GLUE_PREFIX);
    }
    if (startsWith(value, 0x1F, 0x8B)) {
      return new Wrapping(
          "compressed with gzip; use the producer's compression.type instead", NOTHING);
    }
    if (startsWith(value, 0xAC, 0xED)) {
      return new Wrapping("a serialized Java object; " + PLAIN, NOTHING);
    }
    return switch (JsonEvent.firstByte(value)) {
      case '"' -> inString(value);
      case '{' -> inObject(value);
      case '[' ->
          mentionsVersion(value)
              ? new Wrapping("a JSON array; send each event as a record of its own", NOTHING)
              : null;
      default -> inBase64(new String(value, UTF_8));
    };
  }

  /**
   * Whether the value contains "specversion", the one attribute name that is unique to CloudEvents.
   */
  static boolean mentionsVersion(byte[] value) {
    return WireText.contains(value, EventAttributes.SPEC_VERSION);
  }

  private static Wrapping utf16(String text) {
    return new Wrapping("JSON in UTF-16; send it in UTF-8", text.getBytes(UTF_8));
  }

  private static Wrapping prefix(String name, byte[] value, int length) {
    return new Wrapping(
        "begins with " + name + "; " + PLAIN, Arrays.copyOfRange(value, length, value.length));
  }

  private static @Nullable Wrapping inString(byte[] value) {
    String text = JsonEvent.string(value);
    if (text == null) {
      return null;
    }
    byte[] event = text.getBytes(UTF_8);
    return mentionsVersion(event)
        ? new Wrapping("the event is inside a JSON string, serialized twice; " + PLAIN, event)
        : inBase64(text);
  }

  private static @Nullable Wrapping inBase64(String text) {
    try {
      byte[] event = Base64.getDecoder().decode(text.strip());
      return mentionsVersion(event)
          ? new Wrapping("the event is in Base64; " + PLAIN, event)
          : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static @Nullable Wrapping inObject(byte[] value) {
    Envelope envelope = new Envelope(value);
    if (envelope.isEvent) {
      return null;
    }
    if (envelope.hasSchema && envelope.payload != null) {
      return new Wrapping(
          "Kafka Connect's envelope of schema and payload; set value.converter.schemas.enable=false",
          content(envelope.payload));
    }
    JsonMember holder = envelope.holder;
    return holder == null
        ? null
        : new Wrapping(
            "the event is inside the member " + WireText.quote(holder.name()) + "; send it alone",
            content(holder));
  }

  private static byte[] content(JsonMember member) {
    String text = member.text();
    return text == null ? member.json() : text.getBytes(UTF_8);
  }

  private static boolean startsWith(byte[] value, int first, int second) {
    return value.length >= 2 && value[0] == (byte) first && value[1] == (byte) second;
  }

  /** The members of an object that tell whether it wraps an event. */
  private static final class Envelope {
    private boolean isEvent;
    private boolean hasSchema;
    private @Nullable JsonMember payload;
    private @Nullable JsonMember holder;

    Envelope(byte[] object) {
      try {
        JsonEvent.forEachMember(object, this::add);
      } catch (MalformedEventException e) {
        // Malformed JSON is reported as such, not as a wrapping.
        payload = null;
        holder = null;
      }
    }

    private void add(JsonMember member) {
      isEvent |= member.name().equalsIgnoreCase(EventAttributes.SPEC_VERSION);
      hasSchema |= member.name().equals("schema");
      if (member.name().equals("payload")) {
        payload = member;
      }
      if (holder == null && mentionsVersion(member.json())) {
        holder = member;
      }
    }
  }
}
