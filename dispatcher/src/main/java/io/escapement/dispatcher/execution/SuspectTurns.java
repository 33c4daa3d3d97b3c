package io.escapement.dispatcher.execution;

import io.escapement.dispatcher.execution.Suspects.Rank;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets the {@link Suspects} of a process and its other tasks take turns, so that a crash hits only
 * suspects. During a turn of one queue's suspects, no queue claims anything else. The turn first
 * waits for the tasks in flight, then starts suspects, and ends when they have ended. The other
 * tasks then get as much time, if they need it.
 *
 * <p>No task is waited for once it has run for {@link #PATIENCE_NANOS}: a slow task must not stop
 * the process. Thread-safe. A queue is identified by its {@link InFlightTasks}.
 */
public final class SuspectTurns {

  static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** For how long a suspect keeps other suspects from starting, at most. */
  static final long APART_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** A turn starts further suspects only within this time after its first one. */
  static final long STARTING_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Ends the turn of a driver that hangs. */
  private static final long LONGEST_TURN_NANOS = 3 * PATIENCE_NANOS;

  /** The queues, each with a callback that wakes up its driver. */
  private final Map<InFlightTasks, Runnable> queues = new HashMap<>();

  private final Map<InFlightTask, Rank> running = new HashMap<>();

  /** The queues that may still have a backlog of ordinary tasks from the last turn. */
  private final Set<InFlightTasks> behind = new HashSet<>();

  private @Nullable InFlightTasks holder;
  private long beganNanos;
  private @Nullable Long firstStartNanos;
  private long nextTurnNanos;

  synchronized void watch(InFlightTasks queue, Runnable wakeUp) {
    queues.put(queue, wakeUp);
  }

  /** Whether other tasks may be claimed. Reserve their room first, so that a new turn sees them. */
  synchronized boolean allowsOthers(long nowNanos) {
    if (holder != null && nowNanos - beganNanos > LONGEST_TURN_NANOS) {
      end(nowNanos);
    }
    return holder == null;
  }

  /** Notes that a queue has no more ordinary tasks to claim. */
  synchronized void caughtUp(InFlightTasks queue) {
    behind.remove(queue);
  }

  synchronized boolean isHeldBy(InFlightTasks queue) {
    return holder == queue;
  }

  synchronized boolean mayBegin(long nowNanos) {
    return allowsOthers(nowNanos) && (behind.isEmpty() || nowNanos - nextTurnNanos >= 0);
  }

  synchronized boolean tryBegin(InFlightTasks queue, long nowNanos) {
    if (!mayBegin(nowNanos)) {
      return false;
    }
    holder = queue;
    beganNanos = nowNanos;
    firstStartNanos = null;
    return true;
  }

  /** Whether the turn must still wait for other tasks. */
  synchronized boolean isDraining(long nowNanos) {
    if (firstStartNanos != null) {
      return false;
    }
    for (InFlightTasks queue : queues.keySet()) {
      if (queue.isClaiming()
          || queue.all().stream()
              .anyMatch(task -> isRecent(task, nowNanos) && !running.containsKey(task))) {
        return true;
      }
    }
    firstStartNanos = nowNanos;
    return false;
  }

  synchronized boolean startsMore(long nowNanos) {
    return firstStartNanos != null && nowNanos - firstStartNanos < STARTING_NANOS;
  }

  /** How many more suspects of a rank may run, if {@code groupSize} may run together. */
  synchronized int vacancies(Rank rank, int groupSize, long nowNanos) {
    running.keySet().removeIf(InFlightTask::isFinished);
    int vacancies = groupSize;
    for (Map.Entry<InFlightTask, Rank> other : running.entrySet()) {
      if (nowNanos - other.getKey().claimedNanos() >= APART_NANOS) {
        continue;
      }
      if (!other.getValue().equals(rank)) {
        return 0;
      }
      if (!rank.isMild() || isRecent(other.getKey(), nowNanos)) {
        vacancies--;
      }
    }
    return vacancies;
  }

  synchronized void started(InFlightTask suspect, Rank rank) {
    running.put(suspect, rank);
  }

  /** Ends a queue's turn, unless it must wait for a suspect. */
  synchronized void tryEnd(InFlightTasks queue, long nowNanos) {
    running.keySet().removeIf(InFlightTask::isFinished);
    if (holder == queue && running.keySet().stream().noneMatch(task -> isRecent(task, nowNanos))) {
      end(nowNanos);
    }
  }

  private void end(long nowNanos) {
    holder = null;
    nextTurnNanos = nowNanos + (nowNanos - beganNanos);
    behind.addAll(queues.keySet());
    queues.values().forEach(Runnable::run);
  }

  private static boolean isRecent(InFlightTask task, long nowNanos) {
    return nowNanos - task.claimedNanos() < PATIENCE_NANOS;
  }
}
