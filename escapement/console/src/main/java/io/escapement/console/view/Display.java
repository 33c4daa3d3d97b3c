package io.escapement.console.view;

import io.escapement.ledger.operations.OperatorLedger.Resolution;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Formats values and labels for the templates. */
public final class Display {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("d MMM HH:mm:ss 'UTC'", Locale.ENGLISH).withZone(ZoneOffset.UTC);

  private static final DateTimeFormatter HOUR_AND_MINUTE =
      DateTimeFormatter.ofPattern("HH:mm", Locale.ENGLISH).withZone(ZoneOffset.UTC);

  private static final Pattern CLOCK = Pattern.compile("(\\d+):(\\d\\d):([\\d.]+)$");

  private static final Pattern ANSWER = Pattern.compile("^[A-Z_]+(?=, | as )");

  /** The relay confirms its position only every few seconds, so a lag of this size is normal. */
  private static final long SHORT_LAG_BYTES = 1 << 20;

  private static final Map<String, String> EVENTS =
      Map.of(
          "REDRIVE", "retried",
          "REDRIVEN", "retried by an operator",
          "RETRY", "retried",
          "POISONED", "failed permanently",
          "TTL_EXPIRED", "expired",
          "IO_ERROR", "connection error",
          "RELEASED", "postponed",
          "PAUSE", "paused",
          "SUSPEND", "paused",
          "RESUME", "resumed");

  private static final Set<String> GOOD =
      Set.of("DONE", "COMPLETED", "ACCEPTED", "ACCEPTED_REPLAY", "QUERY_FOUND");
  private static final Set<String> BAD =
      Set.of(
          "FAILED",
          "POISONED",
          "REFUSED",
          "REJECTED",
          "TIMEOUT",
          "IO_ERROR",
          "UNCLEAR",
          "QUERY_FAILED",
          "LEASE_EXPIRED",
          "TTL_EXPIRED",
          "QUARANTINED",
          "UNKNOWN");

  private Display() {}

  public static String duration(Duration time) {
    if (time.toMinutes() < 2) {
      return Math.max(0, time.toSeconds()) + " s";
    }
    if (time.toHours() < 2) {
      return time.toMinutes() + " min";
    }
    return time.toDays() < 2 ? time.toHours() + " h" : time.toDays() + " days";
  }

  public static String millis(long time) {
    if (time < 1_000) {
      return Math.max(0, time) + " ms";
    }
    return time < 10_000 ? rate(time / 1_000.0) + " s" : duration(Duration.ofMillis(time));
  }

  /** How long ago, or in how long. */
  public static String relative(Instant time, Instant now) {
    Duration age = Duration.between(time, now);
    if (age.abs().toSeconds() < 1) {
      return "now";
    }
    return age.isNegative() ? "in " + duration(age.negated()) : duration(age) + " ago";
  }

  /** The script replaces it by the browser's local time. */
  public static String time(Instant time) {
    return TIME.format(time);
  }

  /** For the axes of charts; the script replaces it too. */
  public static String clock(Instant time) {
    return HOUR_AND_MINUTE.format(time);
  }

  public static String rate(double perSecond) {
    return String.format(Locale.ROOT, "%.1f", perSecond);
  }

  /** When a tenant's next request is accepted. */
  public static String acceptsRequests(Rows.Tenant tenant) {
    long over = tenant.usedTasks() - tenant.maxTasks();
    if (over < 0 && tenant.usedBytes() < tenant.maxBytes()) {
      return "now";
    }
    return tenant.drainRate() < 0.01
        ? "when tasks finish"
        : "in about "
            + duration(Duration.ofSeconds((long) ((Math.max(0, over) + 1) / tenant.drainRate())));
  }

  public static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  public static String bytes(long bytes) {
    double size = bytes;
    for (String unit : new String[] {"bytes", "kB", "MB", "GB"}) {
      if (size < 1_024) {
        return String.format(Locale.ROOT, unit.equals("bytes") ? "%.0f %s" : "%.1f %s", size, unit);
      }
      size /= 1_024;
    }
    return String.format(Locale.ROOT, "%.1f TB", size);
  }

  /** For an event of a request's history. */
  public static String cssClass(String event) {
    return GOOD.contains(event) ? "good" : BAD.contains(event) ? "bad" : "plain";
  }

  /** Like "1 task" and "2 tasks". */
  public static String count(long number, String noun) {
    return number(number) + " " + noun + (number == 1 ? "" : "s");
  }

  public static String firstLine(@Nullable String text) {
    return orEmpty(text).lines().findFirst().orElse("");
  }

  /** PostgreSQL's "01:30:00" as "1 hour 30 minutes", which it accepts too. */
  public static String interval(@Nullable String stored) {
    Matcher clock = CLOCK.matcher(orEmpty(stored));
    if (!clock.find()) {
      return orEmpty(stored);
    }
    StringBuilder words = new StringBuilder();
    String[] units = {"hour", "minute", "second"};
    for (int i = 0; i < units.length; i++) {
      String amount = new BigDecimal(clock.group(i + 1)).toPlainString();
      if (!amount.equals("0")) {
        words.append(amount).append(' ').append(units[i]).append(amount.equals("1") ? " " : "s ");
      }
    }
    return clock.replaceFirst(words.toString()).strip();
  }

  /** An interval as it follows "every" or "per". */
  public static String period(@Nullable String stored) {
    return interval(stored).replaceFirst("^1 (?=\\w+$)", "");
  }

  /** An error without the package of its exception, for narrow columns. */
  public static String withoutPackage(String error) {
    return error.replaceFirst("^([a-z][a-z0-9_]*\\.){2,}(?=[A-Z])", "");
  }

  public static String capitalized(String text) {
    return text.isEmpty() ? "" : text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
  }

  public static String orEmpty(@Nullable String text) {
    return text == null ? "" : text;
  }

  /** How far the relay is behind, by the rate at which the log grows. */
  public static String lag(Rows.Slot slot, double logPerSecond) {
    String size = bytes(slot.lagBytes());
    return slot.lagBytes() < SHORT_LAG_BYTES || logPerSecond < 1
        ? size
        : "%s, about %s"
            .formatted(size, duration(Duration.ofSeconds((long) (slot.lagBytes() / logPerSecond))));
  }

  /** How long the slot's log lasts at the present rate. */
  public static String slotLostIn(Rows.Slot slot, double logPerSecond) {
    Long left = slot.leftBytes();
    if (left == null) {
      return "never (the disk fills up)";
    }
    if (left <= 0) {
      return "at any moment";
    }
    return logPerSecond < 1 ? "years" : duration(Duration.ofSeconds((long) (left / logPerSecond)));
  }

  public static String label(Resolution resolution) {
    return switch (resolution) {
      case DONE -> "Accepted: mark as done";
      case RETRY -> "Certainly not accepted: send again";
      case FAILED -> "Still unknown: give up";
    };
  }

  /** An event of a request's history in ordinary words. */
  public static String event(String event) {
    return EVENTS.getOrDefault(event, words(event));
  }

  /** The ledger begins the detail of an operator's action with its answer, such as REDRIVEN. */
  public static String eventDetail(String detail) {
    Matcher answer = ANSWER.matcher(detail);
    return answer.find()
        ? answer.replaceFirst(answer.group().equals("REDRIVEN") ? "queued" : words(answer.group()))
        : detail;
  }

  /** A constant's name in ordinary words. */
  public static String words(@Nullable String constant) {
    return constant == null ? "" : constant.toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
