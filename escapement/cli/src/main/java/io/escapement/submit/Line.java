package io.escapement.submit;

import io.escapement.event.EventData;
import io.escapement.event.JsonEvent;
import io.escapement.event.MalformedEventException;

/** An event of a file, as the one line that is sent. */
public record Line(EventLocation location, byte[] value) {

  /** Empty if it can't be read. */
  public String type() {
    return text(value, "type");
  }

  /** The id of the request that a command concerns; empty if it can't be read. */
  String target() {
    try {
      return text(EventData.of(JsonEvent.CONTENT_TYPE, value).bytes(), "event_id");
    } catch (MalformedEventException e) {
      return "";
    }
  }

  /** Empty if there is no such member, or no JSON object: ingest's answer then says so. */
  private static String text(byte[] object, String name) {
    StringBuilder found = new StringBuilder();
    try {
      JsonEvent.forEachMember(
          object,
          member -> {
            if (member.name().equals(name) && member.text() != null) {
              found.replace(0, found.length(), member.text());
            }
          });
      return found.toString();
    } catch (MalformedEventException e) {
      return "";
    }
  }
}
