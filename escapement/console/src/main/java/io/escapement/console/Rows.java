package io.escapement.console;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** What the pages list. */
public final class Rows {

  private Rows() {}

  /**
   * Figures at one time.
   *
   * @param perMinute attempts a minute, over the last ten
   * @param lateMillis how late tasks began, p99 over the last ten minutes
   */
  public record Sample(Instant at, double perMinute, double lateMillis, long due) {}

  /** The tasks of one kind and channel that have not ended. */
  public record Work(
      String queue,
      String kind,
      String channel,
      long waiting,
      long running,
      long due,
      @Nullable Instant oldestDueAt) {}

  public record Pause(String scope, String name, Instant since, @Nullable String reason) {}

  /**
   * A budget.
   *
   * @param drainRate tasks that ended lately, a second
   */
  public record Tenant(
      String tenant,
      long usedTasks,
      long maxTasks,
      long usedBytes,
      long maxBytes,
      double drainRate) {

    /** From 0 to 100, by tasks or bytes, whichever is more. */
    public long percent() {
      double tasks = (double) usedTasks / Math.max(1, maxTasks);
      double bytes = (double) usedBytes / Math.max(1, maxBytes);
      return Math.min(100, Math.round(100 * Math.max(tasks, bytes)));
    }
  }

  /**
   * A replication slot of the relays.
   *
   * @param leftBytes log that may still be written before it is lost; null without a limit
   */
  public record Slot(
      String name, boolean active, long lagBytes, long keptBytes, @Nullable Long leftBytes) {}

  /** How many calls of a channel are parked with the same outcome. */
  public record ParkedGroup(String channel, @Nullable String outcome, long calls) {}
}
