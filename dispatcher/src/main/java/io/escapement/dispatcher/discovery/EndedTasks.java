package io.escapement.dispatcher.discovery;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The latest tasks whose first attempt has ended here. A task that was found another way may end
 * before its hint arrives, and the ledger need not be asked about it again.
 *
 * <p>Only a hint with the same due time is left out, and only once. So a task that is made due
 * again, or another one that gets its id after a failover, is not missed. Not thread-safe.
 */
final class EndedTasks {

  /** Hints are seldom that far behind. If they are, each costs a place in a claim. */
  private static final int LIMIT = 4_096;

  private final SequencedMap<Long, Long> dueNanosByTask = new LinkedHashMap<>();

  void add(long task, long dueNanos) {
    dueNanosByTask.put(task, dueNanos);
    if (dueNanosByTask.size() > LIMIT) {
      dueNanosByTask.pollFirstEntry();
    }
  }

  /** Whether the hint is for an attempt that has ended. */
  boolean consume(Hint hint) {
    return dueNanosByTask.remove(hint.task(), hint.dueNanos());
  }
}
