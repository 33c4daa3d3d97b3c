package io.escapement.ingest.read;

import io.escapement.ledger.Limits;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The times of a request.
 *
 * <p>No clock is read here: {@code delayms} and {@code ttlms} count from {@code issuedAt}, and only
 * the database decides whether a time has passed. The database stores microseconds; due times are
 * rounded up, so that nothing is early.
 *
 * @param dueAt null means now
 * @param expiresAt null means never
 */
record RequestTimes(Instant issuedAt, @Nullable Instant dueAt, @Nullable Instant expiresAt) {

  private static final String TIME = "time";

  /** The standard extension of CloudEvents for what {@code expiresat} means. */
  private static final String EXPIRY_TIME = "expirytime";

  private static final int DATE_LENGTH = "2000-01-01".length();

  /** The local time, and the offset's hours and minutes. A zone's name after them is ignored. */
  private static final Pattern WITH_OFFSET =
      Pattern.compile(
          "(.{11}[0-9:.]++) ?(?:Z|UTC|GMT|([+-]\\d\\d)(?::?(\\d\\d))?)(?:\\[[\\w/+-]++])?");

  /** RFC 3339 has years of four digits. */
  private static final Instant EARLIEST = Instant.parse("0001-01-01T00:00:00Z");

  private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59.999999Z");

  /** {@code time} is the event's attribute. */
  static RequestTimes of(
      @Nullable OffsetDateTime time,
      ConsumerRecord<byte[], byte[]> record,
      EventAttributes attributes)
      throws InvalidAttribute {
    Instant issuedAt = issuedAt(time, record);
    attributes.strayTimes().addTo(attributes);
    attributes.strayTimes().refuseOthers(attributes, issuedAt);
    Instant dueAt = moment("dueat", "delayms", 0, issuedAt, attributes);
    Instant expiresAt = moment("expiresat", "ttlms", 1, issuedAt, attributes);
    String expiry = attributes.get("expiresat") == null ? "ttlms" : "expiresat";
    Instant standard = expiryTime(issuedAt, attributes);
    if (standard != null && (expiresAt == null || standard.isBefore(expiresAt))) {
      expiresAt = standard;
      expiry = EXPIRY_TIME;
    }
    if (dueAt != null) {
      // Round up.
      dueAt = dueAt.plusNanos(999).truncatedTo(ChronoUnit.MICROS);
    }
    if (expiresAt != null) {
      expiresAt = expiresAt.truncatedTo(ChronoUnit.MICROS);
      if (!expiresAt.isAfter(dueAt == null ? issuedAt : dueAt)) {
        throw new InvalidAttribute(
            expiry,
            expiresAt + (dueAt == null ? " is not after the request's time" : " is not after due"));
      }
    }
    return new RequestTimes(issuedAt, dueAt, expiresAt);
  }

  /** Null if there is none, or if it is so far ahead that it means never. */
  private static @Nullable Instant expiryTime(Instant issuedAt, EventAttributes attributes)
      throws InvalidAttribute {
    String text = attributes.get(EXPIRY_TIME);
    if (text == null) {
      return null;
    }
    Instant time = parse(EXPIRY_TIME, text);
    return time.isAfter(issuedAt.plus(Limits.FURTHEST_DUE)) ? null : within(EXPIRY_TIME, time);
  }

  /** The event's time or, without one, the record's timestamp. */
  static Instant issuedAt(@Nullable OffsetDateTime time, ConsumerRecord<byte[], byte[]> record)
      throws InvalidAttribute {
    if (time != null) {
      return within(TIME, time.toInstant()).truncatedTo(ChronoUnit.MICROS);
    }
    if (record.timestamp() < 0) {
      throw new InvalidAttribute(TIME, "missing, and the record has no timestamp");
    }
    return within(TIME, Instant.ofEpochMilli(record.timestamp()));
  }

  /**
   * Reads a time that is given absolutely or in milliseconds after {@code issuedAt}; null if
   * neither is given.
   */
  private static @Nullable Instant moment(
      String absolute, String relative, long least, Instant issuedAt, EventAttributes attributes)
      throws InvalidAttribute {
    String text = attributes.get(absolute);
    Long millis = attributes.wholeNumber(relative);
    if (text != null && millis != null) {
      throw new InvalidAttribute(relative, "given beside '" + absolute + "'; only one may be");
    }
    if (millis != null) {
      if (millis < least) {
        throw new InvalidAttribute(relative, millis + " is less than " + least);
      }
      if (millis > Limits.FURTHEST_DUE.toMillis()) {
        throw new InvalidAttribute(relative, millis + " is more than " + furthest());
      }
      return within(relative, issuedAt.plusMillis(millis));
    }
    if (text == null) {
      return null;
    }
    Instant moment = within(absolute, parse(absolute, text));
    if (moment.isAfter(issuedAt.plus(Limits.FURTHEST_DUE))) {
      throw new InvalidAttribute(
          absolute, WireText.quote(text) + " is more than " + furthest() + " ahead");
    }
    return moment;
  }

  private static Instant parse(String name, String text) throws InvalidAttribute {
    Instant time = tryParse(text);
    if (time == null) {
      throw notATime(name, text);
    }
    return time;
  }

  /** Null if it is not a time with an offset. */
  static @Nullable Instant tryParse(String text) {
    try {
      return OffsetDateTime.parse(asRfc3339(text)).toInstant();
    } catch (DateTimeParseException e) {
      return null;
    }
  }

  /** Rewrites what databases and libraries print: a space before the time, and other offsets. */
  static String asRfc3339(String text) {
    String time =
        text.length() > DATE_LENGTH && text.charAt(DATE_LENGTH) == ' '
            ? text.substring(0, DATE_LENGTH) + 'T' + text.substring(DATE_LENGTH + 1)
            : text;
    if (time.endsWith("Z")) {
      return time;
    }
    Matcher parts = WITH_OFFSET.matcher(time);
    if (!parts.matches()) {
      return time;
    }
    return parts.group(1)
        + Objects.requireNonNullElse(parts.group(2), "+00")
        + ':'
        + Objects.requireNonNullElse(parts.group(3), "00");
  }

  static InvalidAttribute notATime(String name, String text) {
    return new InvalidAttribute(
        name,
        WireText.quote(text) + " is not an RFC 3339 time with a zone, like 2027-01-31T12:00:00Z");
  }

  private static Instant within(String name, Instant moment) throws InvalidAttribute {
    if (moment.isBefore(EARLIEST) || moment.isAfter(LATEST)) {
      throw new InvalidAttribute(name, moment + " is not between the years 1 and 9999");
    }
    return moment;
  }

  private static String furthest() {
    return Limits.FURTHEST_DUE.toDays() + " days";
  }
}
