package io.escapement.ingest.read;

import io.escapement.event.RecordJson;
import io.escapement.ledger.Limits;
import io.escapement.ledger.TopicNames;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/** The headers that say where and when a record of the delayed topic is published. */
final class SchedulingHeaders {
  private static final String PREFIX = "escapement-";
  private static final String TOPIC = PREFIX + "topic";
  private static final String KEY = PREFIX + "key";
  private static final String DUE = PREFIX + "due";
  private static final String DELAY = PREFIX + "delay-ms";
  private static final String PARTITION = PREFIX + "partition";
  private static final String TOMBSTONE = PREFIX + "tombstone";
  private static final String TENANT = PREFIX + "tenant";
  private static final String CHANNEL = PREFIX + "channel";

  // Those of etf1's kafka-message-scheduler.
  private static final String EPOCH = "scheduler-epoch";
  private static final String TARGET_TOPIC = "scheduler-target-topic";
  private static final String TARGET_KEY = "scheduler-target-key";

  private static final List<String> OWN =
      List.of(TOPIC, KEY, DUE, DELAY, PARTITION, TOMBSTONE, TENANT, CHANNEL);
  private static final Set<String> ALSO_REMOVED =
      Set.of(EPOCH, TARGET_TOPIC, TARGET_KEY, RecordJson.ID_HEADER);
  private static final Pattern TOPIC_NAME = Pattern.compile("[A-Za-z0-9._-]{1,249}");
  private static final Pattern NUMBER = Pattern.compile("-?[0-9]{1,18}");
  private static final int MAX_PARTITION = 999_999_999;

  /** In the year 9999. A later one is most likely in milliseconds. */
  private static final long LAST_SECOND = 253_402_300_799L;

  private final Headers headers;
  private final List<RecordJson.Field> others = new ArrayList<>();

  @SuppressWarnings("NullAway") // NullAway misses that the arrays are nullable.
  SchedulingHeaders(Headers headers) throws InvalidAttribute {
    this.headers = headers;
    for (Header header : headers) {
      String name = header.key();
      if (OWN.contains(name) || ALSO_REMOVED.contains(name)) {
        continue;
      }
      if (name.toLowerCase(Locale.ROOT).startsWith(PREFIX)) {
        throw new InvalidAttribute(name, "unknown; the headers are " + String.join(", ", OWN));
      }
      others.add(new RecordJson.Field(name, header.value()));
    }
  }

  String tenant() throws InvalidAttribute {
    return Objects.requireNonNullElse(text(TENANT, Limits.TENANT_BYTES), "default");
  }

  String channel() throws InvalidAttribute {
    return Objects.requireNonNullElse(text(CHANNEL, Limits.KIND_BYTES), RecordJson.DEFAULT_CHANNEL);
  }

  /** The record to publish, with all other headers. */
  @SuppressWarnings("NullAway") // NullAway misses that the arrays are nullable.
  RecordJson target(byte[] value, TopicNames own) throws InvalidAttribute {
    return new RecordJson(
        topic(own),
        bytes(PARTITION) == null ? null : (int) number(PARTITION, 0, MAX_PARTITION, "a partition"),
        bytes(oneOf(KEY, TARGET_KEY)),
        isTombstone() ? null : value,
        others);
  }

  /** For a record with a null value. */
  void requireCancellation() throws InvalidAttribute {
    if (isTombstone()) {
      throw new InvalidAttribute(
          TOMBSTONE, "true needs a value; send any, or remove this header to cancel");
    }
  }

  private boolean isTombstone() throws InvalidAttribute {
    String tombstone = bytes(TOMBSTONE) == null ? "false" : required(TOMBSTONE);
    if (!tombstone.equals("true") && !tombstone.equals("false")) {
      throw new InvalidAttribute(TOMBSTONE, "must be true or false");
    }
    return tombstone.equals("true");
  }

  private String topic(TopicNames own) throws InvalidAttribute {
    String header = oneOf(TOPIC, TARGET_TOPIC);
    String topic = required(header);
    if (!TOPIC_NAME.matcher(topic).matches()) {
      throw new InvalidAttribute(header, WireText.quote(topic) + " is not the name of a topic");
    }
    if (own.owns(topic)) {
      throw new InvalidAttribute(header, topic + " belongs to Escapement; choose another");
    }
    return topic;
  }

  /** A delay counts from {@code sent}. */
  Instant due(Instant sent) throws InvalidAttribute {
    String header = oneOf(DUE, DELAY, EPOCH);
    if (bytes(header) == null) {
      throw new InvalidAttribute(DUE, "missing; set it, or " + DELAY + ", or " + EPOCH);
    }
    Instant due =
        switch (header) {
          case DELAY ->
              sent.plusMillis(
                  number(DELAY, 0, Limits.FURTHEST_DUE.toMillis(), "a delay in milliseconds"));
          case EPOCH ->
              Instant.ofEpochSecond(
                  number(EPOCH, -LAST_SECOND, LAST_SECOND, "a time in seconds since 1970"));
          default -> RequestTimes.tryParse(required(DUE));
        };
    if (due == null) {
      throw RequestTimes.notATime(DUE, required(DUE));
    }
    return due.isBefore(Instant.EPOCH)
        ? Instant.EPOCH
        : due.plusNanos(999).truncatedTo(ChronoUnit.MICROS);
  }

  /** The name that is present, or else the first. */
  private String oneOf(String... names) throws InvalidAttribute {
    String present = null;
    for (String name : names) {
      if (bytes(name) != null) {
        if (present != null) {
          throw new InvalidAttribute(name, "given beside '" + present + "'; only one may be");
        }
        present = name;
      }
    }
    return present == null ? names[0] : present;
  }

  private long number(String name, long least, long most, String what) throws InvalidAttribute {
    String text = required(name);
    if (!NUMBER.matcher(text).matches()
        || Long.parseLong(text) < least
        || Long.parseLong(text) > most) {
      throw new InvalidAttribute(name, WireText.quote(text) + " is not " + what);
    }
    return Long.parseLong(text);
  }

  private String required(String name) throws InvalidAttribute {
    String text = text(name, Limits.ATTRIBUTE_BYTES);
    if (text == null) {
      throw new InvalidAttribute(name, "missing");
    }
    return text;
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

  private byte @Nullable [] bytes(String name) throws InvalidAttribute {
    Header last = headers.lastHeader(name);
    if (last == null) {
      return null;
    }
    for (Header header : headers.headers(name)) {
      if (!Arrays.equals(header.value(), last.value())) {
        throw new InvalidAttribute(name, "given twice, with different values");
      }
    }
    return last.value();
  }
}
