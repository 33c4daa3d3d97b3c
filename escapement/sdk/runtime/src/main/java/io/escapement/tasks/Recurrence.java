package io.escapement.tasks;

import io.escapement.ledger.Limits;
import io.escapement.ledger.application.ScheduleDeclaration;
import io.escapement.ledger.application.ScheduleTimes;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * When and how a schedule makes tasks: {@code cron("30 2 * * *").zone("Europe/Berlin")}. Immutable.
 * The ledger checks the expression and the zone when it gets them.
 */
public final class Recurrence {

  private static final int TEXT_BYTES = 1024;

  final ScheduleTimes times;
  final Overlap overlap;
  final Missed missed;
  final @Nullable String tenant;
  final @Nullable String key;

  Recurrence(
      ScheduleTimes times,
      Overlap overlap,
      Missed missed,
      @Nullable String tenant,
      @Nullable String key) {
    this.times = times;
    this.overlap = Objects.requireNonNull(overlap, "overlap");
    this.missed = Objects.requireNonNull(missed, "missed");
    this.tenant = tenant;
    this.key = key;
  }

  /**
   * At the times of a cron expression, in UTC unless a {@link #zone} follows.
   *
   * @param expression minute, hour, day of month, month and day of week. Spring's six fields are
   *     accepted if the second is 0
   */
  public static Recurrence cron(String expression) {
    String text = Arguments.text("cron expression", expression.replace('\t', ' '), TEXT_BYTES);
    return of(new ScheduleTimes(text, null, null, null));
  }

  /** At a fixed interval of whole seconds, however long the tasks take. */
  public static Recurrence every(Duration interval) {
    if (!interval.isPositive() || interval.compareTo(Limits.FURTHEST_DUE) > 0) {
      throw new IllegalArgumentException(
          "the interval is " + interval + "; make it longer than zero, up to a hundred years");
    }
    return of(new ScheduleTimes(null, null, interval, null));
  }

  private static Recurrence of(ScheduleTimes times) {
    return new Recurrence(times, Overlap.SKIP, Missed.LATEST, null, null);
  }

  /** The time zone of a cron expression, by its IANA name. */
  public Recurrence zone(String zone) {
    if (times.cron() == null) {
      throw new IllegalArgumentException(
          "the zone is '" + zone + "', but an interval has none; remove it, or use cron");
    }
    return with(
        new ScheduleTimes(times.cron(), Arguments.text("zone", zone, TEXT_BYTES), null, null));
  }

  /** The instant from which an interval counts; by default the beginning of 1970, in UTC. */
  public Recurrence anchor(Instant anchor) {
    if (times.every() == null) {
      throw new IllegalArgumentException(
          "the anchor is " + anchor + ", but a cron expression has none; remove it, or use every");
    }
    return with(new ScheduleTimes(null, null, times.every(), anchor));
  }

  private Recurrence with(ScheduleTimes other) {
    return new Recurrence(other, overlap, missed, tenant, key);
  }

  /** {@link Overlap#SKIP} by default. */
  public Recurrence overlap(Overlap overlap) {
    return new Recurrence(times, overlap, missed, tenant, key);
  }

  /** {@link Missed#LATEST} by default. */
  public Recurrence missed(Missed missed) {
    return new Recurrence(times, overlap, missed, tenant, key);
  }

  /** The tenant of the tasks; by default that of the application. */
  public Recurrence tenant(String tenant) {
    return new Recurrence(
        times, overlap, missed, Arguments.text("tenant", tenant, Limits.TENANT_BYTES), key);
  }

  /** The {@linkplain TaskOptions#key key} of the tasks. */
  public Recurrence key(Object key) {
    return new Recurrence(times, overlap, missed, tenant, Arguments.key(key));
  }

  ScheduleDeclaration declaration(String defaultTenant) {
    return new ScheduleDeclaration(
        times, overlap.name(), missed.name(), Objects.requireNonNullElse(tenant, defaultTenant));
  }

  @Override
  public String toString() {
    return times.cron() == null
        ? "every " + times.every()
        : "cron '%s' in %s"
            .formatted(times.cron(), Objects.requireNonNullElse(times.zone(), "UTC"));
  }
}
