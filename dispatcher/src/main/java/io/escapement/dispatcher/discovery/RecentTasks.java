package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.Route;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;

/**
 * The latest tasks that claims have taken or refused, so that the ledger is not asked for them
 * again. Not thread-safe.
 */
final class RecentTasks {

  private record Lane(String tenant, Route route) {}

  private static final int LIMIT = 4_096;

  private final SequencedMap<Long, Instant> claimed = new LinkedHashMap<>();
  private final SequencedMap<Long, Lane> refused = new LinkedHashMap<>();
  private Set<Long> refusedBefore = Set.of();

  /** The lanes in which claims are still skipping refused tasks, and which have more tasks. */
  private final Set<Lane> passing = new HashSet<>();

  private int refusedInRow;

  void claimed(ClaimedTask task) {
    refusedInRow = 0;
    passing.remove(new Lane(task.tenant(), new Route(task.kind(), task.channel())));
    claimed.put(task.task(), task.dueAt());
    if (claimed.size() > LIMIT) {
      claimed.pollFirstEntry();
    }
  }

  /** Call it before {@link #claimed} for the tasks of the same claim. */
  void refused(NextClaim.Refusal refusal) {
    refusedInRow++;
    Lane lane = new Lane(refusal.tenant(), refusal.route());
    passing.add(lane);
    refused.put(refusal.task(), lane);
    if (refused.size() > LIMIT) {
      refused.pollFirstEntry();
    }
  }

  /** The refused tasks that no sweep or hint has released since. */
  Set<Long> refused() {
    return refused.keySet();
  }

  boolean wasRefusedBeforeSweep(long task) {
    return refusedBefore.contains(task);
  }

  /** Whether more tasks were refused in a row than are remembered. */
  boolean isExhausted() {
    return refusedInRow > LIMIT;
  }

  /** Stops tracking lanes without a cursor, because they have no tasks after their refused ones. */
  void cursorsChanged(DueLanes lanes) {
    passing.removeIf(one -> !lanes.has(one.tenant(), one.route()));
  }

  /**
   * Makes the refused tasks claimable again, except in lanes where claims are still skipping them.
   * Those lanes would otherwise retry the same tasks in each turn, and never reach later ones.
   */
  void swept() {
    refusedBefore = Set.copyOf(refused.keySet());
    refused.values().removeIf(lane -> !passing.contains(lane));
    refusedInRow = Math.min(refusedInRow, refused.size());
  }

  /** Lets the next sweep release all refused tasks. */
  void rewind() {
    passing.clear();
  }

  /**
   * Returns false for the late hint of a task that was claimed here. Its due time must match, so a
   * task that is due again, or another one that gets its id after a failover, is not missed.
   */
  boolean accept(Hint hint) {
    refused.remove(hint.task());
    return !hint.dueAt().equals(claimed.get(hint.task()));
  }
}
