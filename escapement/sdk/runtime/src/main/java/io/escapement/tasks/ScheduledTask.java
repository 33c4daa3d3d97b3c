package io.escapement.tasks;

import java.time.Instant;
import java.util.Optional;

/** The answer to {@code Tasks.schedule}. */
public final class ScheduledTask {

  private final TaskStatus<?> status;
  private final boolean isNew;

  ScheduledTask(TaskStatus<?> status, boolean isNew) {
    this.status = status;
    this.isNew = isNew;
  }

  /** The id for {@code cancel}, {@code reschedule} and {@code find}. */
  public String id() {
    return status.id();
  }

  /**
   * Whether the call has added the task. If not, the id was known with the same data, and nothing
   * was started or changed; {@link #state()} says what became of that task.
   */
  public boolean isNew() {
    return isNew;
  }

  public TaskStatus.State state() {
    return status.state();
  }

  /** When the task is due; empty if it was known and does not wait. */
  public Optional<Instant> dueAt() {
    return status.dueAt();
  }

  @Override
  public String toString() {
    return (isNew ? "new " : "known ") + status;
  }
}
