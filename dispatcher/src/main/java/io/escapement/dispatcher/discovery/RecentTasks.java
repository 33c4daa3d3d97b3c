package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.ClaimedTask;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;

/**
 * The latest tasks that claims have taken or refused, so that the ledger is not asked for them
 * again. Not thread-safe.
 */
final class RecentTasks {

  private static final int LIMIT = 4_096;

  private final SequencedMap<Long, Instant> claimed = new LinkedHashMap<>();
  private SequencedSet<Long> refused = new LinkedHashSet<>();
  private Set<Long> refusedBefore = Set.of();
  private int refusedInRow;

  void claimed(ClaimedTask task) {
    refusedInRow = 0;
    claimed.put(task.task(), task.dueAt());
    if (claimed.size() > LIMIT) {
      claimed.pollFirstEntry();
    }
  }

  /** Returns whether the task was not refused before the last sweep too. */
  boolean refused(long task) {
    refusedInRow++;
    refused.add(task);
    if (refused.size() > LIMIT) {
      refused.removeFirst();
    }
    return !refusedBefore.contains(task);
  }

  /** The tasks that were refused since the last sweep, and have had no hint since. */
  Set<Long> refused() {
    return refused;
  }

  /** Since the last claimed task or sweep. */
  int refusedInRow() {
    return refusedInRow;
  }

  /** Whether more tasks were refused in a row than are remembered. */
  boolean isExhausted() {
    return refusedInRow > LIMIT;
  }

  void swept() {
    refusedInRow = 0;
    refusedBefore = refused;
    refused = new LinkedHashSet<>();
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
