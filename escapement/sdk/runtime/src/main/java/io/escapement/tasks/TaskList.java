package io.escapement.tasks;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A page of {@link Tasks#list}. It is empty only if no more tasks match.
 *
 * @param <T> the record of the listed kind, or {@link Record} for all kinds
 */
public final class TaskList<T extends Record> {

  private final List<TaskStatus<T>> tasks;
  private final @Nullable String next;

  TaskList(List<TaskStatus<T>> tasks, @Nullable String next) {
    this.tasks = tasks;
    this.next = next;
  }

  /** The tasks, by the name of their kind and then by their id as text. */
  public List<TaskStatus<T>> tasks() {
    return tasks;
  }

  /**
   * The cursor for {@link TaskQuery#after}; empty on the last page. A page that has one may be
   * shorter than the limit. It can be part of a URL, but does not hide the id at which it points.
   */
  public Optional<String> next() {
    return Optional.ofNullable(next);
  }

  @Override
  public String toString() {
    return tasks + (next == null ? "" : ", and more");
  }
}
