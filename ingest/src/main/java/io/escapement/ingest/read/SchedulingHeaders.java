package io.escapement.ingest.read;

import static io.escapement.ingest.read.HeaderNames.CANCEL;
import static io.escapement.ingest.read.HeaderNames.CHANNEL;
import static io.escapement.ingest.read.HeaderNames.DELAY;
import static io.escapement.ingest.read.HeaderNames.DUE;
import static io.escapement.ingest.read.HeaderNames.EPOCH;
import static io.escapement.ingest.read.HeaderNames.ID;
import static io.escapement.ingest.read.HeaderNames.KEY;
import static io.escapement.ingest.read.HeaderNames.PARTITION;
import static io.escapement.ingest.read.HeaderNames.TARGET_KEY;
import static io.escapement.ingest.read.HeaderNames.TARGET_TOPIC;
import static io.escapement.ingest.read.HeaderNames.TENANT;
import static io.escapement.ingest.read.HeaderNames.TOMBSTONE;
import static io.escapement.ingest.read.HeaderNames.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.event.JsonEvent;
import io.escapement.event.RecordJson;
import io.escapement.ledger.Limits;
import io.escapement.ledger.TopicNames;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/** The headers that say where and when a delayed record is published. */
final class SchedulingHeaders {

  private static final Pattern TOPIC_NAME = Pattern.compile("[A-Za-z0-9._-]{1,249}");
  private static final int MAX_PARTITION = 999_999_999;

  /** In the year 9999. A later one is most likely in milliseconds. */
  private static final BigDecimal LAST_SECOND = BigDecimal.valueOf(253_402_300_799L);

  /** A delay that is this close to the current time, in milliseconds since 1970, is a mix-up. */
  private static final Duration NEAR_TIME = Duration.ofDays(3_650);

  /**
   * The ids that OutgoingRecord gives to published records. Kafka Streams forwards them, and all
   * records that are made from one would replace each other.
   */
  private static final Pattern OWN_ID =
      Pattern.compile(
          "/[\\w.-]+\\.(delayed|later)/\\d+-\\d+--?\\d+"
              + "|[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-a[0-9a-f]{3}-[0-9a-f]{12}");

  /** What languages print for a missing value. As ids, these would replace each other too. */
  private static final Set<String> NO_VALUE =
      Set.of("", "null", "undefined", "None", "<nil>", "NaN", "[object Object]");

  /** Without those that have a null value. */
  private final Map<String, byte[]> own = new HashMap<>();

  private final Map<String, String> springTypes;
  private final List<RecordJson.Field> others = new ArrayList<>();
  private boolean hasForwardedId;

  /** {@code later} says on which of the two topics the record is. */
  @SuppressWarnings("NullAway") // NullAway misses that the arrays are nullable.
  SchedulingHeaders(Headers headers, boolean later) throws InvalidAttribute {
    this.springTypes = SpringHeaders.types(headers);
    for (Header header : headers) {
      String name = header.key();
      requireKnown(name, later);
      if (!HeaderNames.ALL.contains(name)) {
        others.add(new RecordJson.Field(name, header.value()));
      } else if (name.equals(ID) && (!later || isForwarded(header.value()))) {
        hasForwardedId = true;
      } else if (header.value() != null) {
        byte[] first = own.putIfAbsent(name, header.value());
        if (first != null && !Arrays.equals(first, header.value())) {
          throw new InvalidAttribute(name, "given twice, with different values");
        }
      }
    }
  }

  private static void requireKnown(String name, boolean later) throws InvalidAttribute {
    if (later && (name.equals(KEY) || name.equals(TARGET_KEY))) {
      throw new InvalidAttribute(name, "not on this topic, which passes on the record's own key");
    } else if (later && name.equals(TOMBSTONE)) {
      throw new InvalidAttribute(name, "not on this topic, where a null value is a tombstone");
    } else if (!later && name.equals(CANCEL)) {
      throw new InvalidAttribute(name, "not on this topic, where a null value cancels");
    } else if (HeaderNames.ALL.contains(name)) {
      return;
    }
    String meant = HeaderNames.resembled(name);
    if (meant != null) {
      throw new InvalidAttribute(name, "unknown; write " + meant + ", or choose another name");
    } else if (name.toLowerCase(Locale.ROOT).startsWith(HeaderNames.PREFIX)) {
      List<String> known = later ? HeaderNames.OF_LATER : HeaderNames.OF_DELAYED;
      throw new InvalidAttribute(name, "unknown; the headers are " + String.join(", ", known));
    }
  }

  private static boolean isForwarded(byte @Nullable [] id) {
    return id != null && OWN_ID.matcher(new String(id, UTF_8)).matches();
  }

  String tenant() throws InvalidAttribute {
    return Objects.requireNonNullElse(text(TENANT, Limits.TENANT_BYTES), "default");
  }

  String channel() throws InvalidAttribute {
    return Objects.requireNonNullElse(text(CHANNEL, Limits.KIND_BYTES), RecordJson.DEFAULT_CHANNEL);
  }

  /** The target key of a record on the topic "delayed". */
  byte @Nullable [] key() throws InvalidAttribute {
    return bytes(oneOf(KEY, TARGET_KEY));
  }

  /** The id of a record on the topic "later". A cancellation has one. */
  byte @Nullable [] id() throws InvalidAttribute {
    byte[] id = bytes(ID);
    if (id != null && NO_VALUE.contains(new String(id, UTF_8))) {
      throw new InvalidAttribute(
          ID, WireText.quote(new String(id, UTF_8)) + " is no id; set one, or remove the header");
    } else if (id == null && isSet(CANCEL)) {
      throw new InvalidAttribute(
          ID,
          hasForwardedId
              ? "Escapement has made this id; a cancellation needs the one that you have chosen"
              : "missing; " + CANCEL + " needs the id of the record");
    }
    return id;
  }

  /** The record to publish, with all other headers. */
  @SuppressWarnings("NullAway") // NullAway misses that the arrays are nullable.
  RecordJson target(String topic, byte @Nullable [] key, byte @Nullable [] value)
      throws InvalidAttribute {
    return new RecordJson(topic, partition(), key, value, others);
  }

  private @Nullable Integer partition() throws InvalidAttribute {
    if (!own.containsKey(PARTITION)) {
      return null;
    }
    String text = word(PARTITION);
    if (!text.matches("[0-9]{1,18}(\\.0)?") || Double.parseDouble(text) > MAX_PARTITION) {
      throw new InvalidAttribute(PARTITION, WireText.quote(text) + " is not a partition");
    }
    return (int) Double.parseDouble(text);
  }

  boolean isSet(String flag) throws InvalidAttribute {
    return switch (own.containsKey(flag) ? word(flag).toLowerCase(Locale.ROOT) : "false") {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw new InvalidAttribute(flag, "must be true or false");
    };
  }

  String topic(TopicNames topics) throws InvalidAttribute {
    String header = oneOf(TOPIC, TARGET_TOPIC);
    String topic = word(header);
    if (!TOPIC_NAME.matcher(topic).matches()) {
      throw new InvalidAttribute(header, WireText.quote(topic) + " is not the name of a topic");
    }
    if (topics.owns(topic)) {
      throw new InvalidAttribute(header, topic + " belongs to Escapement; choose another");
    }
    return topic;
  }

  /** A delay counts from {@code sent}. */
  Instant due(Instant sent) throws InvalidAttribute {
    String header = oneOf(DUE, DELAY, EPOCH);
    if (!own.containsKey(header)) {
      throw new InvalidAttribute(DUE, "missing; set it, or " + DELAY + ", or " + EPOCH);
    }
    String text = word(header);
    Instant due =
        switch (header) {
          case DELAY -> sent.plusMillis(delay(text, sent));
          case EPOCH -> epochSecond(text);
          default -> HeaderTimes.time(text);
        };
    if (due == null) {
      throw RequestTimes.notATime(DUE, text);
    }
    return due.isBefore(Instant.EPOCH)
        ? Instant.EPOCH
        : due.plusNanos(999).truncatedTo(ChronoUnit.MICROS);
  }

  /** A negative delay is none, so that such records keep the order in which they were sent. */
  private long delay(String text, Instant sent) throws InvalidAttribute {
    BigDecimal millis = HeaderTimes.millis(text);
    // Jackson can write a Duration as a number of seconds.
    if (millis != null
        && HeaderTimes.number(text) != null
        && Duration.class.getName().equals(springTypes.get(DELAY))) {
      millis = millis.movePointRight(3);
    }
    if (millis == null) {
      throw new InvalidAttribute(DELAY, WireText.quote(text) + " is not a delay in milliseconds");
    } else if (millis.abs().compareTo(BigDecimal.valueOf(Limits.FURTHEST_DUE.toMillis())) > 0) {
      throw new InvalidAttribute(DELAY, WireText.quote(text) + " is more than a hundred years");
    }
    long delay = HeaderTimes.roundUp(millis);
    // Negative if seconds were subtracted from milliseconds, or the other way round.
    if (Math.abs(Math.abs(delay) - sent.toEpochMilli()) < NEAR_TIME.toMillis()
        && Math.abs(delay) > NEAR_TIME.toMillis()) {
      throw new InvalidAttribute(
          DELAY, WireText.quote(text) + " looks like a time, not a delay; send a time as " + DUE);
    }
    return Math.max(0, delay);
  }

  private static Instant epochSecond(String text) throws InvalidAttribute {
    BigDecimal seconds = HeaderTimes.number(text);
    if (seconds == null || seconds.abs().compareTo(LAST_SECOND) > 0) {
      throw new InvalidAttribute(
          EPOCH, WireText.quote(text) + " is not a time in seconds since 1970");
    }
    return Instant.ofEpochMilli(HeaderTimes.roundUp(seconds.movePointRight(3)));
  }

  /** The name that is present, or else the first. */
  private String oneOf(String... names) throws InvalidAttribute {
    String present = null;
    for (String name : names) {
      if (own.containsKey(name)) {
        if (present != null) {
          throw new InvalidAttribute(name, "given beside '" + present + "'; only one may be");
        }
        present = name;
      }
    }
    return present == null ? names[0] : present;
  }

  /**
   * A required value of which quotes can't be a part. A Java long, in eight bytes, is read as its
   * digits. In four bytes, the byte order would be a guess.
   */
  private String word(String name) throws InvalidAttribute {
    byte[] bytes = own.get(name);
    if (bytes != null
        && bytes.length == Long.BYTES
        && bytes[0] == bytes[1]
        && (bytes[0] == 0 || bytes[0] == -1)) {
      return Long.toString(ByteBuffer.wrap(bytes).getLong());
    }
    String text = text(name, Limits.ATTRIBUTE_BYTES);
    if (text == null) {
      throw new InvalidAttribute(name, "missing");
    }
    boolean quoted = text.length() > 2 && text.startsWith("\"") && text.endsWith("\"");
    return quoted ? text.substring(1, text.length() - 1) : text;
  }

  private @Nullable String text(String name, int maxBytes) throws InvalidAttribute {
    byte[] bytes = bytes(name);
    if (bytes == null) {
      return null;
    }
    String text = WireText.decode(bytes);
    if (text == null) {
      throw new InvalidAttribute(name, "not UTF-8; send it as text");
    }
    WireText.require(name, text.strip(), maxBytes);
    return text.strip();
  }

  /** Without the quotes of a JSON string that Spring has written. */
  private byte @Nullable [] bytes(String name) {
    byte[] bytes = own.get(name);
    String unquoted =
        bytes != null && springTypes.containsKey(name) ? JsonEvent.string(bytes) : null;
    return unquoted == null ? bytes : unquoted.getBytes(UTF_8);
  }
}
