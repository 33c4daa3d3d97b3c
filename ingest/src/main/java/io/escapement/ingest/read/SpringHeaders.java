package io.escapement.ingest.read;

import io.escapement.event.JsonEvent;
import io.escapement.event.MalformedEventException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Spring Kafka writes a message header such as a UUID, a URI or an Instant as a JSON string, and
 * lists its Java type in another header. The quotes are not part of the value.
 */
final class SpringHeaders {

  private static final String TYPES = "spring_json_header_types";

  private SpringHeaders() {}

  /** The names of the headers that Spring has written as JSON. */
  static Set<String> asJson(Headers headers) {
    return types(headers).keySet();
  }

  /** The Java types of those headers, by their names. */
  static Map<String, String> types(Headers headers) {
    Header types = headers.lastHeader(TYPES);
    if (types == null || types.value() == null) {
      return Map.of();
    }
    Map<String, String> byName = new HashMap<>();
    try {
      JsonEvent.forEachMember(
          types.value(),
          member -> {
            if (!String.class.getName().equals(member.text())) {
              byName.put(member.name(), String.valueOf(member.text()));
            }
          });
      return byName;
    } catch (MalformedEventException e) {
      return Map.of();
    }
  }

  /** The text of a header; null if it is not UTF-8. */
  static @Nullable String text(Header header, Set<String> asJson) {
    String unquoted = asJson.contains(header.key()) ? JsonEvent.string(header.value()) : null;
    return unquoted == null ? WireText.decode(header.value()) : unquoted;
  }
}
