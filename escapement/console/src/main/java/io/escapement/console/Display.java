package io.escapement.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ledger.operations.OperatorLedger.Resolution;
import io.escapement.ledger.operations.Problem;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Formats values, labels and links for the templates. */
public final class Display {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("d MMM HH:mm:ss 'UTC'", Locale.ENGLISH).withZone(ZoneOffset.UTC);

  /** The relay confirms its position every few seconds, so this much is not late. */
  private static final long SHORT_LAG_BYTES = 1 << 20;

  private static final Map<String, String> EVENTS =
      Map.of(
          "RUN", "started",
          "SEND", "called the provider",
          "QUERY", "queried the provider",
          "UNKNOWN", "unknown whether the provider accepted it",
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
    return time < 10_000 ? number(time) + " ms" : duration(Duration.ofMillis(time));
  }

  /** How long ago, or in how long. */
  public static String relative(Instant time, Instant now) {
    Duration age = Duration.between(time, now);
    if (age.abs().toSeconds() < 10) {
      return "now";
    }
    return age.isNegative() ? "in " + duration(age.negated()) : duration(age) + " ago";
  }

  /** The script replaces it by the browser's local time. */
  public static String time(Instant time) {
    return TIME.format(time);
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

  public static String requestUrl(String source, String id) {
    return url("/request", "source", source, "id", id);
  }

  /** The fields are pairs of a name and a value. */
  public static String url(String path, @Nullable String... fields) {
    StringJoiner url = new StringJoiner("&", path + "?", "");
    for (int i = 0; i < fields.length; i += 2) {
      url.add(fields[i] + "=" + URLEncoder.encode(orEmpty(fields[i + 1]), UTF_8));
    }
    return url.toString();
  }

  public static String capitalized(String text) {
    return text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
  }

  public static String orEmpty(@Nullable String text) {
    return text == null ? "" : text;
  }

  /** The page that helps with a problem. */
  public static String problemUrl(Problem problem) {
    return switch (problem.problem()) {
      case "PARKED" -> "/settle";
      case "TENANT_FULL", "TENANT_FILLING" -> url("/tenants", "tenant", problem.subject());
      case "LEDGER_FULL", "LEDGER_FILLING", "PARTITION_HELD", "ENQUEUED_WAITING" -> "/tenants";
      case "PAUSED", "NO_HANDLER", "WORK_LATE" -> "/work";
      case "QUARANTINED", "KIND_FAILS", "CHANNEL_OUT" -> "/failures";
      default -> "/processes";
    };
  }

  /** Why due tasks of a kind and channel wait; empty if none is late. */
  public static String delayCause(Rows.Work work, View view) {
    Instant oldest = work.oldestDueAt();
    if (oldest == null || oldest.isAfter(view.status().readAt().minusSeconds(1))) {
      return "";
    }
    for (Rows.Pause pause : view.paused()) {
      if (pause.name().equals(work.kind())
          || pause.name().equals(work.channel())
          || pause.name().equals(work.queue())) {
        return pause.scope() + " " + pause.name() + " is paused";
      }
    }
    for (Problem problem : view.status().problems()) {
      boolean concerns =
          switch (problem.problem()) {
            case "NO_HANDLER" -> problem.subject().equals(work.kind());
            case "CHANNEL_OUT" -> problem.subject().equals(work.channel());
            case "WORK_LATE" -> problem.subject().equals(work.queue());
            case "NO_DISPATCHER" -> true;
            default -> false;
          };
      if (concerns) {
        return problem.detail();
      }
    }
    return "";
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

  /** The label of the link to a problem's page; null if the fix is a command. */
  public static @Nullable String action(String problem) {
    return switch (problem) {
      case "PARKED" -> "Settle the calls";
      case "TENANT_FULL", "TENANT_FILLING" -> "Change the limit";
      case "PAUSED" -> "Resume";
      case "QUARANTINED", "KIND_FAILS", "CHANNEL_OUT" -> "See the failures";
      default -> null;
    };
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

  /** A constant's name in ordinary words. */
  public static String words(@Nullable String constant) {
    return constant == null ? "" : constant.toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
