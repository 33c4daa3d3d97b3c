package io.escapement.ledger;

import java.time.Instant;
import java.util.List;

/**
 * Learns of due tasks right after the commit that has admitted them. Only for programs that call
 * {@code Dispatcher.localHints}: ingest uses wake-ups.
 *
 * <p>Called on the admitting thread: implementations must not block or throw.
 */
public interface DueTasks {

  /** A task that can be claimed now. */
  record DueTask(
      long task,
      String queue,
      String tenant,
      String kind,
      String channel,
      int slot,
      Instant dueAt) {}

  /** A listener that ignores all tasks. */
  DueTasks NONE =
      new DueTasks() {
        @Override
        public boolean wants(String kind) {
          return false;
        }

        @Override
        public void admitted(List<DueTask> tasks) {}
      };

  /** Whether tasks of a kind are worth looking up. */
  boolean wants(String kind);

  void admitted(List<DueTask> tasks);
}
