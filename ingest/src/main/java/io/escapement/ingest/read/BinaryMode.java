package io.escapement.ingest.read;

import static io.escapement.event.EventData.DATA_CONTENT_TYPE;

import io.escapement.event.MediaTypes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Reads attributes from a record's headers: the binary mode of CloudEvents. A header without a
 * value is absent, and equal headers count once.
 *
 * <p>The SDK's reader is not used: it replaces bytes that are not UTF-8, so that different ids
 * could become equal, silently takes the last of several equal headers, and throws a
 * NullPointerException for a header without a value.
 */
final class BinaryMode {

  static final String CONTENT_TYPE = "content-type";

  private static final String PREFIX = "ce_";

  /** The prefix of the HTTP binding, which bridges pass on. */
  private static final String HTTP_PREFIX = "ce-";

  private static final Set<String> IDENTITY = Set.of("id", "source");

  private BinaryMode() {}

  /** Whether the headers follow the Kafka binding. */
  static boolean hasVersion(Headers headers) {
    Header version = headers.lastHeader(PREFIX + EventAttributes.SPEC_VERSION);
    return version != null && version.value() != null;
  }

  /** Whether a header has the prefix of either binding. */
  static boolean hasAttributes(Headers headers) {
    for (Header header : headers) {
      if (hasAnyPrefix(header.key())) {
        return true;
      }
    }
    return false;
  }

  static boolean hasAnyVersion(Headers headers) {
    for (Header header : headers) {
      if (hasAnyPrefix(header.key()) && name(header).equals(EventAttributes.SPEC_VERSION)) {
        return true;
      }
    }
    return false;
  }

  /**
   * The content type of the record; null if it has none.
   *
   * @throws InvalidAttribute if it is not a single valid string; the mode is then unknown
   */
  static @Nullable String contentType(Headers headers) throws InvalidAttribute {
    EventAttributes found = new EventAttributes();
    for (Header header : headers.headers(CONTENT_TYPE)) {
      read(CONTENT_TYPE, header, Set.of(), found);
    }
    found.requireValid();
    return found.get(CONTENT_TYPE);
  }

  /**
   * If the record has the Kafka binding's headers, HTTP-style headers are not read as attributes.
   */
  static void read(Headers headers, EventAttributes into) {
    boolean strict = hasVersion(headers);
    Set<String> asJson = SpringHeaders.asJson(headers);
    List<Header> others = new ArrayList<>();
    for (Header header : headers) {
      String key = header.key();
      if (strict ? key.startsWith(PREFIX) : hasAnyPrefix(key)) {
        read(name(header), header, asJson, into);
      } else if (!key.equals(CONTENT_TYPE)) {
        others.add(header);
      }
    }
    readTimes(others, asJson, into);
  }

  /**
   * The media type of the data of an event that was {@link #read}; null if it has none.
   *
   * @param contentType the record's {@link #contentType}
   */
  static @Nullable String dataContentType(
      @Nullable String contentType, EventAttributes attributes) {
    String attribute = attributes.get(DATA_CONTENT_TYPE);
    if (contentType == null) {
      return attribute;
    }
    if (attribute != null && !MediaTypes.of(attribute).equals(MediaTypes.of(contentType))) {
      attributes.fail(
          DATA_CONTENT_TYPE, "given more than once: it differs from the header " + CONTENT_TYPE);
    }
    return contentType;
  }

  /** Looks for times in the headers of a structured event. */
  static void readTimes(Headers headers, EventAttributes into) {
    readTimes(headers, SpringHeaders.asJson(headers), into);
  }

  /** {@code Content-Type}, or Spring's {@code contentType}. They only label a request's data. */
  static @Nullable String otherContentType(Headers headers) {
    for (Header header : headers) {
      if ((header.key().equalsIgnoreCase(CONTENT_TYPE) || header.key().equals("contentType"))
          && header.value() != null) {
        String text = SpringHeaders.text(header, SpringHeaders.asJson(headers));
        return MediaTypes.isJsonEvent(text) || !WireText.isContentType(text) ? null : text;
      }
    }
    return null;
  }

  /** Ignores prefixed headers that describe another event: consumers and bridges copy headers. */
  private static void readTimes(
      Iterable<Header> headers, Set<String> asJson, EventAttributes into) {
    boolean ofOtherEvent = false;
    for (Header header : headers) {
      if (header.value() != null && hasAnyPrefix(header.key()) && IDENTITY.contains(name(header))) {
        ofOtherEvent |= !Objects.equals(SpringHeaders.text(header, asJson), into.get(name(header)));
      }
    }
    for (Header header : headers) {
      String key = header.key();
      if (header.value() == null) {
        continue;
      }
      if (!hasAnyPrefix(key)) {
        into.strayTimes().header(key, () -> SpringHeaders.text(header, asJson));
      } else if (!ofOtherEvent) {
        into.strayTimes().extension(key, name(header), SpringHeaders.text(header, asJson));
      }
    }
  }

  private static boolean hasAnyPrefix(String key) {
    return key.regionMatches(true, 0, PREFIX, 0, PREFIX.length())
        || key.regionMatches(true, 0, HTTP_PREFIX, 0, HTTP_PREFIX.length());
  }

  private static String name(Header header) {
    return header.key().substring(PREFIX.length()).toLowerCase(Locale.ROOT);
  }

  private static void read(String name, Header header, Set<String> asJson, EventAttributes into) {
    if (header.value() == null) {
      return;
    }
    String text = SpringHeaders.text(header, asJson);
    if (text == null) {
      into.fail(name, "not UTF-8");
    } else if (!text.equals(into.get(name))) {
      into.put(name, text);
    }
  }
}
