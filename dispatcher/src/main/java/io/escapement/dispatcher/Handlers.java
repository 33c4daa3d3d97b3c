package io.escapement.dispatcher;

import io.escapement.api.PreparingHandler;
import io.escapement.api.TaskHandler;
import io.escapement.api.TransactionalHandler;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The handlers of this process, one for each kind. */
public final class Handlers {

  private static final int MAX_GROUP = 5_000;

  private final Map<String, TaskHandler> byKind = new TreeMap<>();

  /**
   * Uses exactly the given handlers.
   *
   * @throws DispatcherException if two serve the same kind, or a group size is out of range
   */
  public Handlers(Iterable<? extends TaskHandler> handlers) {
    for (TaskHandler handler : handlers) {
      if (handler instanceof TransactionalHandler transactional) {
        requireGroupSize(transactional);
      }
      TaskHandler other = byKind.put(handler.kind(), handler);
      if (other != null) {
        throw new DispatcherException(
            "kind '%s' has two handlers, %s and %s; remove one from the class path"
                .formatted(
                    handler.kind(), other.getClass().getName(), handler.getClass().getName()));
      }
    }
  }

  /**
   * A copy whose handlers also serve the former names of their kinds.
   *
   * @param renamed maps former names to present ones
   */
  Handlers withFormerNames(Map<String, String> renamed) {
    Handlers copy = new Handlers(List.of());
    copy.byKind.putAll(byKind);
    renamed.forEach(
        (former, present) -> {
          if (byKind.containsKey(present)) {
            copy.byKind.put(former, forKind(present));
          }
        });
    return copy;
  }

  private static void requireGroupSize(TransactionalHandler handler) {
    int size = handler.tasksPerTransaction();
    int most = handler instanceof PreparingHandler ? 1 : MAX_GROUP;
    if (size < 1 || size > most) {
      throw new DispatcherException(
          "kind '%s': tasksPerTransaction is %d; it must be from 1 to %d, and 1 for a handler that works before its transaction"
              .formatted(handler.kind(), size, MAX_GROUP));
    }
  }

  public Set<String> kinds() {
    return Set.copyOf(byKind.keySet());
  }

  TaskHandler forKind(String kind) {
    TaskHandler handler = byKind.get(kind);
    if (handler == null) {
      throw new IllegalStateException("claimed a task of kind '" + kind + "' without a handler");
    }
    return handler;
  }
}
