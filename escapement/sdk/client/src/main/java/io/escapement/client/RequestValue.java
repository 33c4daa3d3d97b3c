package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.event.EventLimits;
import io.escapement.event.JsonEvent;
import io.escapement.event.JsonMember;
import io.escapement.event.MalformedEventException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The value of a request's record. One beyond the {@link EventLimits} is neither copied nor kept.
 *
 * @param refusal what ingest would answer to a value beyond the limits; null within them
 */
record RequestValue(byte[] bytes, Receipt.@Nullable Invalid refusal) {

  static final RequestValue EMPTY = new RequestValue(new byte[0], null);

  private static final String TOO_DEEP =
      "JSON nested deeper than " + EventLimits.MAX_DEPTH + " levels";

  /** For each char of a string. */
  private static final int MAX_UTF8_BYTES = 3;

  static RequestValue of(byte[] bytes) {
    return bytes.length > EventLimits.MAX_BYTES
        ? oversize(bytes.length)
        : new RequestValue(bytes.clone(), null);
  }

  static RequestValue of(String text) {
    if (text.length() > EventLimits.MAX_BYTES / MAX_UTF8_BYTES) {
      long size = text.codePoints().mapToLong(RequestValue::utf8Bytes).sum();
      if (size > EventLimits.MAX_BYTES) {
        return oversize(size);
      }
    }
    return new RequestValue(text.getBytes(UTF_8), null);
  }

  /** Passes the event's members to {@code action}; of a malformed one, those before the problem. */
  static RequestValue ofEvent(byte[] json, Consumer<JsonMember> action) {
    RequestValue value = of(json);
    if (value.refusal != null) {
      return value;
    }
    try {
      JsonEvent.forEachMember(value.bytes, action);
    } catch (MalformedEventException e) {
      // Other problems are left to ingest, which also writes a dead letter.
      if (TOO_DEEP.equals(e.getMessage())) {
        return refused("invalid", TOO_DEEP);
      }
    }
    return value;
  }

  private static int utf8Bytes(int codePoint) {
    // A lone surrogate is encoded as a question mark.
    if (codePoint < 0x80 || Character.getType(codePoint) == Character.SURROGATE) {
      return 1;
    }
    return codePoint < 0x800 ? 2 : codePoint < 0x10000 ? 3 : 4;
  }

  private static RequestValue oversize(long size) {
    return refused("oversize", size + " bytes, the limit is " + EventLimits.MAX_BYTES + " bytes");
  }

  private static RequestValue refused(String decision, String problem) {
    return new RequestValue(EMPTY.bytes, new Receipt.Invalid(decision, "value: " + problem));
  }
}
