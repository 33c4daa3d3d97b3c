package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.ClaimedTask;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Claimed tasks that wait for a handler thread, oldest first. Thread-safe. */
final class WaitingTasks {

  /** Tasks may share a transaction if they have these in common. */
  private record GroupKey(String kind, @Nullable String tenant) {}

  private final Predicate<String> acrossTenants;
  private final SequencedSet<InFlightTask> all = new LinkedHashSet<>();
  private final Map<GroupKey, SequencedSet<InFlightTask>> sharing = new HashMap<>();

  /** {@code acrossTenants} says of a kind whether its groups may mix tenants. */
  WaitingTasks(Predicate<String> acrossTenants) {
    this.acrossTenants = acrossTenants;
  }

  private GroupKey keyOf(InFlightTask task) {
    ClaimedTask claimed = task.claimed();
    return new GroupKey(
        claimed.kind(), acrossTenants.test(claimed.kind()) ? null : claimed.tenant());
  }

  synchronized void add(InFlightTask task, boolean shares) {
    all.add(task);
    if (shares) {
      sharing.computeIfAbsent(keyOf(task), key -> new LinkedHashSet<>()).add(task);
    }
  }

  synchronized int size() {
    return all.size();
  }

  /** How many transactions the tasks need at least, given the largest group for a task. */
  synchronized int groups(ToIntFunction<ClaimedTask> largest) {
    int groups = all.size();
    for (SequencedSet<InFlightTask> tasks : sharing.values()) {
      int size = largest.applyAsInt(tasks.getFirst().claimed());
      groups += Math.ceilDiv(tasks.size(), size) - tasks.size();
    }
    return groups;
  }

  synchronized @Nullable InFlightTask poll() {
    return all.isEmpty() ? null : remove(all.getFirst());
  }

  synchronized boolean nextIs(Predicate<InFlightTask> test) {
    return !all.isEmpty() && test.test(all.getFirst());
  }

  synchronized @Nullable InFlightTask pollIf(Predicate<InFlightTask> test) {
    return nextIs(test) ? poll() : null;
  }

  /** Takes tasks that may share a transaction with the given one. */
  synchronized List<InFlightTask> neighbours(InFlightTask of, int limit) {
    SequencedSet<InFlightTask> group = sharing.get(keyOf(of));
    List<InFlightTask> taken = new ArrayList<>();
    while (group != null && !group.isEmpty() && taken.size() < limit) {
      taken.add(remove(group.getFirst()));
    }
    return taken;
  }

  synchronized List<InFlightTask> removeIf(Predicate<InFlightTask> test) {
    List<InFlightTask> removed = all.stream().filter(test).toList();
    removed.forEach(this::remove);
    return removed;
  }

  private InFlightTask remove(InFlightTask task) {
    all.remove(task);
    if (!sharing.isEmpty()) {
      sharing.computeIfPresent(
          keyOf(task), (key, group) -> group.remove(task) && group.isEmpty() ? null : group);
    }
    return task;
  }
}
