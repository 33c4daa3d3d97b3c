package io.escapement.dispatcher.http;

import static java.time.ZoneOffset.UTC;

import io.escapement.ledger.Limits;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.Nullable;

/** The header {@code Retry-After} (RFC 9110, section 10.2.3): seconds, or a date. */
final class RetryAfter {

  /** The three formats of HTTP, and ISO 8601, which some providers send. */
  private static final List<DateTimeFormatter> DATES =
      List.of(
          DateTimeFormatter.RFC_1123_DATE_TIME,
          DateTimeFormatter.ofPattern("EEEE, dd-MMM-yy HH:mm:ss 'GMT'", Locale.ENGLISH)
              .withZone(UTC),
          DateTimeFormatter.ofPattern("EEE MMM d HH:mm:ss yyyy", Locale.ENGLISH).withZone(UTC),
          DateTimeFormatter.ISO_OFFSET_DATE_TIME);

  private RetryAfter() {}

  /**
   * Returns how long to wait, at most 7 days; null if the header is missing or invalid. A date
   * counts from the response's {@code Date}, because our clock may differ.
   *
   * @param claimedAt replaces a missing {@code Date}. It is the ledger's time before the call, so
   *     the task is never due before the date
   */
  static @Nullable Duration of(HttpResponse response, Instant claimedAt) {
    String retryAfter = value(response, "Retry-After");
    boolean timestamp = retryAfter.matches("[0-9]{10}");
    if (!timestamp && retryAfter.matches("[0-9]+(\\.[0-9]*)?")) {
      return bounded(Duration.ofMillis(Math.round(Double.parseDouble(retryAfter) * 1000)));
    }
    // Ten digits would be over thirty years: the provider means seconds since 1970.
    Instant until =
        timestamp ? Instant.ofEpochSecond(Long.parseLong(retryAfter)) : date(retryAfter);
    if (until == null) {
      return null;
    }
    Instant from = Objects.requireNonNullElse(date(value(response, "Date")), claimedAt);
    return until.isBefore(from) ? null : bounded(Duration.between(from, until));
  }

  private static String value(HttpResponse response, String name) {
    Header header = response.getFirstHeader(name);
    return header == null ? "" : header.getValue().strip();
  }

  private static Duration bounded(Duration wait) {
    return wait.compareTo(Limits.LONGEST_WAIT) < 0 ? wait : Limits.LONGEST_WAIT;
  }

  private static @Nullable Instant date(String text) {
    if (text.isEmpty()) {
      return null;
    }
    for (DateTimeFormatter format : DATES) {
      try {
        return format.parse(text.replace("  ", " "), Instant::from);
      } catch (DateTimeException e) {
        // The next format may fit.
      }
    }
    return null;
  }
}
