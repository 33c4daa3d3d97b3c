package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.ClaimedTask;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Claimed tasks that wait for a handler thread, oldest first. Thread-safe. */
final class WaitingTasks {

  /** Tasks may share a transaction if they have these in common. */
  private record GroupKey(String kind, String tenant) {
    static GroupKey of(InFlightTask task) {
      ClaimedTask claimed = task.claimed();
      return new GroupKey(claimed.kind(), claimed.tenant());
    }
  }

  private final SequencedSet<InFlightTask> all = new LinkedHashSet<>();
  private final Map<GroupKey, SequencedSet<InFlightTask>> sharing = new HashMap<>();

  synchronized void add(InFlightTask task, boolean shares) {
    all.add(task);
    if (shares) {
      sharing.computeIfAbsent(GroupKey.of(task), key -> new LinkedHashSet<>()).add(task);
    }
  }

  synchronized int size() {
    return all.size();
  }

  synchronized @Nullable InFlightTask poll() {
    return all.isEmpty() ? null : remove(all.getFirst());
  }

  /** Takes tasks that may share a transaction with the given one. */
  synchronized List<InFlightTask> neighbours(InFlightTask of, int limit) {
    SequencedSet<InFlightTask> group = sharing.get(GroupKey.of(of));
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
          GroupKey.of(task), (key, group) -> group.remove(task) && group.isEmpty() ? null : group);
    }
    return task;
  }
}
