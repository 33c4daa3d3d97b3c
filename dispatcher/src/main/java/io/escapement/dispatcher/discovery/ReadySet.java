package io.escapement.dispatcher.discovery;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Due tasks, by due time within a tenant, and between tenants by deficit round robin with their
 * weights (Shreedhar and Varghese, SIGCOMM 1995; every task costs one). So a tenant's backlog
 * delays the others by its share, however long it is. Not thread-safe.
 */
public final class ReadySet {

  private record Ready(long task, long dueNanos) {}

  private static final Comparator<Ready> BY_DUE_TIME =
      Comparator.comparingLong(Ready::dueNanos).thenComparingLong(Ready::task);

  private static final class TenantQueue {
    final String tenant;
    final PriorityQueue<Ready> tasks = new PriorityQueue<>(BY_DUE_TIME);
    int deficit;

    TenantQueue(String tenant) {
      this.tenant = tenant;
    }
  }

  private final Map<String, Integer> weights;
  private final Map<String, TenantQueue> queues = new HashMap<>();

  /** The next tenant first. */
  private final ArrayDeque<TenantQueue> round = new ArrayDeque<>();

  /** Tasks that have had their turn and could not use it. They come first. */
  private final ArrayDeque<Long> front = new ArrayDeque<>();

  private int size;

  /**
   * Creates an empty set.
   *
   * @param weights of the tenants, 1 for those without one; not copied, so that it can be updated
   */
  public ReadySet(Map<String, Integer> weights) {
    this.weights = weights;
  }

  public int size() {
    return size;
  }

  public int size(String tenant) {
    TenantQueue queue = queues.get(tenant);
    return queue == null ? 0 : queue.tasks.size();
  }

  void add(long task, String tenant, long dueNanos) {
    TenantQueue queue = queues.computeIfAbsent(tenant, TenantQueue::new);
    if (queue.tasks.isEmpty()) {
      round.addLast(queue);
    }
    queue.tasks.add(new Ready(task, dueNanos));
    size++;
  }

  void putBack(long task) {
    front.addFirst(task);
    size++;
  }

  @Nullable Long poll() {
    if (!front.isEmpty()) {
      size--;
      return front.removeFirst();
    }
    TenantQueue queue = round.peekFirst();
    if (queue == null) {
      return null;
    }
    if (queue.deficit <= 0) {
      queue.deficit = weights.getOrDefault(queue.tenant, 1);
    }
    Ready ready = queue.tasks.remove();
    size--;
    queue.deficit--;
    if (queue.tasks.isEmpty()) {
      round.removeFirst();
      queues.remove(queue.tenant);
    } else if (queue.deficit <= 0) {
      round.addLast(round.removeFirst());
    }
    return ready.task();
  }

  void clear() {
    queues.clear();
    round.clear();
    front.clear();
    size = 0;
  }
}
