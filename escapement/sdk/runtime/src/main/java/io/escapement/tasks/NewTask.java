package io.escapement.tasks;

import java.util.Objects;

/** A task with its options, for {@link Tasks#scheduleAll}. */
public record NewTask(Record task, TaskOptions options) {

  public NewTask {
    Objects.requireNonNull(task, "task");
    Objects.requireNonNull(options, "options");
  }

  /** A task with a new id, due now. */
  public NewTask(Record task) {
    this(task, TaskOptions.newId());
  }
}
