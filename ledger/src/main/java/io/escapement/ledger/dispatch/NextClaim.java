package io.escapement.ledger.dispatch;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Asks for the next due tasks of some lanes.
 *
 * @param slots only tasks of these slots are claimed; null means all
 * @param anySlot the tenants for which the slots don't matter
 * @param hinted tasks whose lanes are searched, as if each had a cursor. For one that does not
 *     exist, the answer is {@link ClaimAnswer.NotVisible}
 * @param skipped tasks to pass over
 */
public record NextClaim(
    String queue,
    WorkFilter work,
    ClaimRoom room,
    List<LaneCursor> cursors,
    @Nullable Collection<Integer> slots,
    Collection<String> anySlot,
    Collection<Long> hinted,
    Collection<Long> skipped) {

  /**
   * What the ledger has done.
   *
   * @param more the lanes that have more due tasks, besides those that a limit has refused
   * @param readUntil the database's time, until which the lanes were read
   */
  public record Result(
      List<ClaimAnswer> answers, List<Refusal> refusals, List<More> more, Instant readUntil) {}

  /** The lane of a task that was refused for a reason of its own, and not by a limit. */
  public record Refusal(long task, String tenant, Route route) {}

  /**
   * A lane with more due tasks.
   *
   * @param weight the tenant's weight. For a cursor of all tenants, 0 if taking the oldest tasks
   *     would be unfair
   */
  public record More(LaneCursor cursor, int weight) {}
}
