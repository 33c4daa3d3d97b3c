package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.ClaimedTask;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Claimed tasks that wait for a handler thread, oldest first. Thread-safe. */
final class WaitingTasks {

  /** Tasks may share a transaction if they have these in common. */
  record GroupKey(String kind, @Nullable String tenant, List<String> ofInterceptors) {}

  /** A task, and its key if it may share a transaction. */
  record Entry(InFlightTask task, @Nullable GroupKey key) {}

  private final SequencedMap<InFlightTask, Entry> all = new LinkedHashMap<>();
  private final Map<GroupKey, SequencedSet<InFlightTask>> sharing = new HashMap<>();

  synchronized void add(InFlightTask task, @Nullable GroupKey key) {
    all.put(task, new Entry(task, key));
    if (key != null) {
      sharing.computeIfAbsent(key, absent -> new LinkedHashSet<>()).add(task);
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

  synchronized @Nullable Entry poll() {
    return all.isEmpty() ? null : remove(all.firstEntry().getKey());
  }

  synchronized boolean nextIs(Predicate<InFlightTask> test) {
    return !all.isEmpty() && test.test(all.firstEntry().getKey());
  }

  synchronized @Nullable Entry pollIf(Predicate<InFlightTask> test) {
    return nextIs(test) ? poll() : null;
  }

  /** Takes tasks that may share a transaction with the given one. */
  synchronized List<InFlightTask> neighbours(Entry of, int limit) {
    SequencedSet<InFlightTask> group = sharing.get(of.key());
    List<InFlightTask> taken = new ArrayList<>();
    while (group != null && !group.isEmpty() && taken.size() < limit) {
      taken.add(remove(group.getFirst()).task());
    }
    return taken;
  }

  synchronized List<InFlightTask> removeIf(Predicate<InFlightTask> test) {
    List<InFlightTask> removed = all.keySet().stream().filter(test).toList();
    removed.forEach(this::remove);
    return removed;
  }

  private Entry remove(InFlightTask task) {
    Entry entry = Objects.requireNonNull(all.remove(task));
    if (entry.key() != null) {
      sharing.computeIfPresent(
          entry.key(), (key, group) -> group.remove(task) && group.isEmpty() ? null : group);
    }
    return entry;
  }
}
