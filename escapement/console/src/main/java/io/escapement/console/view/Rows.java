package io.escapement.console.view;

import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskSummary;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the pages list. */
public final class Rows {

  private Rows() {}

  /**
   * A row of {@code activity()}.
   *
   * @param due null if no process has sampled it
   */
  public record Minute(
      Instant at,
      long done,
      long failures,
      @Nullable Long due,
      long claims,
      double meanLateMillis,
      double maxLateMillis) {}

  public record KindChannels(String name, List<String> channels) {}

  /**
   * A finished attempt.
   *
   * @param claimedAt null if no worker ran it: the ledger or an operator decided
   * @param lateOutcome what the worker reported after its lease had expired
   */
  public record Attempt(
      int number,
      String action,
      @Nullable String worker,
      @Nullable Instant dueAt,
      @Nullable Instant claimedAt,
      Instant finishedAt,
      String outcome,
      @Nullable String detail,
      @Nullable String messageId,
      @Nullable String lateOutcome,
      @Nullable String lateDetail) {}

  /**
   * A schedule.
   *
   * @param lastStatus of its latest request; null if there is none, or it has no task
   */
  public record Schedule(
      String source,
      String name,
      String kind,
      String tenant,
      @Nullable String cron,
      @Nullable String zone,
      @Nullable String every,
      String overlap,
      String missed,
      boolean declared,
      String state,
      @Nullable String detail,
      @Nullable Instant nextAt,
      @Nullable String lastId,
      long skipped,
      @Nullable ListedStatus lastStatus,
      @Nullable Instant lastAt) {

    public String timing() {
      return cron == null ? "every " + Display.period(every) : cron + " " + zone;
    }
  }

  /**
   * A dispatch limit and its use.
   *
   * @param tokens how many claims the rate allows now
   */
  public record Limit(
      String scope,
      String name,
      @Nullable Integer concurrency,
      @Nullable Integer rate,
      @Nullable String per,
      @Nullable Integer burst,
      @Nullable Integer running,
      @Nullable Integer tokens,
      boolean reached,
      @Nullable String declaredBy) {

    /**
     * Whether the limit is reached right now. {@code reached} stays true for a few seconds longer.
     */
    public boolean isFull() {
      return (running != null && concurrency != null && running >= concurrency)
          || (tokens != null && tokens < 1);
    }
  }

  /** A key whose first task holds up the next. */
  public record BlockedKey(String reason, Instant since, TaskSummary head) {}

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
