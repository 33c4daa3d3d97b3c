package io.escapement.dispatcher.execution;

import io.escapement.api.TaskHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.dispatch.ClaimedTask;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * How many tasks may share a transaction: what their handler allows, and fewer after a deadlock,
 * which takes PostgreSQL a second to find. Thread-safe.
 */
final class GroupSizes {

  private record Shrunk(int size, long sinceNanos) {}

  private static final long SHRUNK_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int AVERAGED = 16;

  private final Function<String, TaskHandler> handlers;
  private final LongSupplier nanoClock;
  private final Map<String, Integer> allowed = new ConcurrentHashMap<>();
  private final Map<String, Double> averages = new ConcurrentHashMap<>();
  private final Map<String, Shrunk> shrunk = new ConcurrentHashMap<>();

  GroupSizes(Function<String, TaskHandler> handlers, LongSupplier nanoClock) {
    this.handlers = handlers;
    this.nanoClock = nanoClock;
  }

  /** The largest group for a task. A retry runs alone, because it may well fail again. */
  int of(ClaimedTask task) {
    return task.attempt() > 1 ? 1 : of(task.kind());
  }

  boolean shares(String kind) {
    return allowed(kind) > 1;
  }

  /** Notes the size of a group; returns it, or the kind's recent average if that is larger. */
  int usual(String kind, int size) {
    double average =
        averages.merge(kind, (double) size, (old, now) -> old + (now - old) / AVERAGED);
    return Math.max(size, (int) average);
  }

  /** Halves the groups of a kind for a minute. */
  void deadlocked(String kind, int groupSize) {
    int size = Math.max(1, Math.min(groupSize, of(kind)) / 2);
    shrunk.put(kind, new Shrunk(size, nanoClock.getAsLong()));
  }

  private int of(String kind) {
    Shrunk recent = shrunk.get(kind);
    return recent != null && nanoClock.getAsLong() - recent.sinceNanos() < SHRUNK_NANOS
        ? recent.size()
        : allowed(kind);
  }

  private int allowed(String kind) {
    return allowed.computeIfAbsent(
        kind,
        name ->
            handlers.apply(name) instanceof TransactionalHandler handler
                ? handler.tasksPerTransaction()
                : 1);
  }
}
