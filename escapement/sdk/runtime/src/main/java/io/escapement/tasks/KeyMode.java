package io.escapement.tasks;

/** What the {@linkplain TaskOptions#key key} of a task means for its kind. */
public enum KeyMode {
  /** Nothing: tasks run in any order, also at once. */
  NONE,
  /** The tasks of a key run one at a time, in the order in which they were accepted. */
  ORDERED,
  /**
   * Like {@link #ORDERED}, and a new task cancels the one of its kind and key that has not started.
   * With a delay, this is a debounce.
   */
  REPLACE
}
