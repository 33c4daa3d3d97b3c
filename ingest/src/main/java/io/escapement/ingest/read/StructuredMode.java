package io.escapement.ingest.read;

import static io.escapement.event.EventData.DATA;
import static io.escapement.event.EventData.DATA_BASE64;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.event.EventData;
import io.escapement.event.JsonEvent;
import io.escapement.event.JsonMember;
import io.escapement.event.JsonType;
import io.escapement.event.MalformedEventException;

/**
 * Reads attributes from a JSON event in the value of a record: the structured mode of CloudEvents.
 */
final class StructuredMode {

  private StructuredMode() {}

  /** Reads all attributes and checks the data. Problems are recorded in {@code into}. */
  static void read(byte[] value, EventAttributes into) {
    EventData.Members data = new EventData.Members();
    try {
      JsonEvent.forEachMember(
          value,
          member -> {
            data.add(member);
            attribute(member, into);
          });
    } catch (MalformedEventException e) {
      into.fail("value", String.valueOf(e.getMessage()));
      return;
    }
    check(data, into);
  }

  /** Refuses data that could not be delivered unchanged. */
  private static void check(EventData.Members data, EventAttributes into) {
    String text = data.text();
    if (text != null && !UTF_8.newEncoder().canEncode(text)) {
      into.fail(DATA, "has an unpaired surrogate; send such text as data_base64");
    }
    if (data.base64() == null) {
      return;
    }
    if (data.value() != null) {
      into.fail(DATA_BASE64, "given beside 'data'");
    }
    try {
      data.data();
    } catch (MalformedEventException e) {
      into.fail(DATA_BASE64, String.valueOf(e.getMessage()));
    }
  }

  private static void attribute(JsonMember member, EventAttributes into) {
    String name = member.name();
    String text = member.text();
    boolean core = EventAttributes.CORE.contains(name);
    if (name.equals(DATA) || name.equals(DATA_BASE64) || member.type() == JsonType.NULL) {
      // In JSON events, null means absent.
      into.addName(name);
    } else if (text == null) {
      nested(member, into);
    } else if (core && member.type() != JsonType.STRING) {
      into.fail(name, "not a string");
    } else {
      into.put(name, text);
    }
  }

  /** An object or array is no attribute. It is ignored unless it seems to be meant as one. */
  private static void nested(JsonMember member, EventAttributes into) {
    String name = member.name();
    if (EventAttributes.isKnown(name)) {
      into.fail(name, "neither a string nor a number");
      return;
    }
    if (name.equalsIgnoreCase(DATA)) {
      into.fail(name, "not an attribute; did you mean data?");
      return;
    }
    into.strayTimes().extension(name, name, null);
    if (member.type() != JsonType.OBJECT) {
      return;
    }
    try {
      JsonEvent.forEachMember(
          member.json(),
          inner -> {
            if (inner.type() != JsonType.NULL) {
              into.strayTimes().member(name, inner.name(), inner.text());
            }
          });
    } catch (MalformedEventException e) {
      throw new IllegalStateException("a part of valid JSON can't be read", e);
    }
  }
}
