package io.escapement.ingest.read;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads numbers, delays and times as Java, Spring, Python, JavaScript and Go print them. Each
 * method returns null for a text that is something else, or could mean two things.
 */
final class HeaderTimes {

  private static final Pattern NUMBER =
      Pattern.compile("[+-]?[0-9]{1,19}(\\.[0-9]{1,30})?([eE][+-]?[0-9]{1,2})?");

  /** Go's time.Duration, such as 1m30.5s. */
  private static final Pattern GO_PART =
      Pattern.compile("\\G([0-9]{1,12}(?:\\.[0-9]{1,9})?)(h|ms|m|s|[uµ]s|ns)");

  private static final Map<String, Long> NANOS =
      Map.of(
          "h", 3_600_000_000_000L,
          "m", 60_000_000_000L,
          "s", 1_000_000_000L,
          "ms", 1_000_000L,
          "us", 1_000L,
          "µs", 1_000L,
          "ns", 1L);

  /** Python's timedelta, such as "2 days, 0:00:05.250000". */
  private static final Pattern TIMEDELTA =
      Pattern.compile(
          "(?:(-?[0-9]{1,6}) days?, )?([0-9]{1,2}):([0-9]{2}):([0-9]{2}(?:\\.[0-9]{6})?)");

  /** What Go and JavaScript print after the offset: the zone's name, and Go's monotonic clock. */
  private static final Pattern AFTER_OFFSET =
      Pattern.compile("(?<=[+-][0-9]{4}) (?:\\(.*\\)|[A-Za-z0-9+-]+(?: m=\\S+)?)$");

  private static final List<DateTimeFormatter> WITH_NAMES =
      List.of(
          DateTimeFormatter.RFC_1123_DATE_TIME,
          DateTimeFormatter.ofPattern("EEE MMM dd uuuu HH:mm:ss 'GMT'xx", Locale.ENGLISH),
          // java.util.Date, after its zone was replaced. Abbreviations of other zones are
          // ambiguous.
          DateTimeFormatter.ofPattern("EEE MMM dd HH:mm:ss xx uuuu", Locale.ENGLISH));

  /** From 2001 to 2286, the number of digits tells seconds from milliseconds. */
  private static final BigDecimal FIRST_SECOND = BigDecimal.valueOf(1_000_000_000);

  private HeaderTimes() {}

  static @Nullable BigDecimal number(String text) {
    return NUMBER.matcher(text).matches() ? new BigDecimal(text) : null;
  }

  /** The milliseconds of a plain number, or of a duration that names its units. */
  static @Nullable BigDecimal millis(String text) {
    BigDecimal number = number(text);
    if (number != null) {
      return number;
    }
    Matcher python = TIMEDELTA.matcher(text);
    if (python.matches()) {
      long days = Long.parseLong(Objects.requireNonNullElse(python.group(1), "0"));
      long minutes =
          (days * 24 + Long.parseLong(python.group(2))) * 60 + Long.parseLong(python.group(3));
      return new BigDecimal(python.group(4))
          .add(BigDecimal.valueOf(minutes * 60))
          .movePointRight(3);
    }
    try {
      Duration java = Duration.parse(text);
      return BigDecimal.valueOf(java.toSeconds())
          .movePointRight(3)
          .add(BigDecimal.valueOf(java.toNanosPart(), 6));
    } catch (DateTimeParseException e) {
      return goMillis(text);
    }
  }

  private static @Nullable BigDecimal goMillis(String text) {
    String unsigned = text.startsWith("-") ? text.substring(1) : text;
    BigDecimal nanos = BigDecimal.ZERO;
    int end = 0;
    for (Matcher part = GO_PART.matcher(unsigned); part.find(); end = part.end()) {
      long unit = Objects.requireNonNull(NANOS.get(part.group(2)));
      nanos = nanos.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
    }
    if (end == 0 || end < unsigned.length()) {
      return null;
    }
    return (text.startsWith("-") ? nanos.negate() : nanos).movePointLeft(6);
  }

  /** A time with an offset, or a number of seconds or milliseconds since 1970. */
  static @Nullable Instant time(String text) {
    BigDecimal number = number(text);
    if (number != null) {
      BigDecimal seconds = isEpochSecond(number) ? number : number.movePointLeft(3);
      return isEpochSecond(seconds)
          ? Instant.ofEpochMilli(roundUp(seconds.movePointRight(3)))
          : null;
    }
    Instant standard = RequestTimes.tryParse(text);
    if (standard != null) {
      return standard;
    }
    String bare = AFTER_OFFSET.matcher(text).replaceFirst("");
    Optional<Instant> named =
        WITH_NAMES.stream()
            .flatMap(format -> parse(bare.replaceFirst(" (UTC|GMT) ", " +0000 "), format))
            .findFirst();
    return named.isPresent() ? named.get() : RequestTimes.tryParse(bare);
  }

  private static Stream<Instant> parse(String text, DateTimeFormatter format) {
    try {
      return Stream.of(OffsetDateTime.parse(text, format).toInstant());
    } catch (DateTimeParseException e) {
      return Stream.empty();
    }
  }

  private static boolean isEpochSecond(BigDecimal number) {
    return number.compareTo(FIRST_SECOND) >= 0
        && number.compareTo(FIRST_SECOND.movePointRight(1)) < 0;
  }

  /** Nothing may be early. The number must fit. */
  static long roundUp(BigDecimal number) {
    return number.setScale(0, RoundingMode.CEILING).longValueExact();
  }
}
