package io.escapement.api;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds the attributes of tasks for as long as the tasks are reachable. {@link Task} is a record of
 * the public API, so a new component would break its users; see docs/decisions/0012. Thread-safe.
 */
final class TaskAttributes {

  private static final Map<TaskReference, Map<String, String>> TABLE = new ConcurrentHashMap<>();
  private static final ReferenceQueue<Task> COLLECTED = new ReferenceQueue<>();

  private TaskAttributes() {}

  static Map<String, String> of(Task task) {
    try {
      return TABLE.getOrDefault(new TaskReference(task, null), Map.of());
    } finally {
      // Otherwise the task could be collected during the look-up.
      Reference.reachabilityFence(task);
    }
  }

  static void attach(Task task, Map<String, String> attributes) {
    if (attributes.isEmpty()) {
      return;
    }
    for (Reference<?> gone = COLLECTED.poll(); gone != null; gone = COLLECTED.poll()) {
      TABLE.remove(gone);
    }
    TABLE.put(new TaskReference(task, COLLECTED), Map.copyOf(attributes));
  }

  /** Compares by identity, because equal tasks may have different attributes. */
  private static final class TaskReference extends WeakReference<Task> {
    private final int hash;

    TaskReference(Task task, @Nullable ReferenceQueue<Task> queue) {
      super(task, queue);
      this.hash = System.identityHashCode(task);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      Task task = get();
      return other == this
          || (task != null && other instanceof TaskReference that && that.refersTo(task));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
