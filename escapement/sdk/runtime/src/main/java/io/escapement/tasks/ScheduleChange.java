package io.escapement.tasks;

/** The answer to {@link Schedules#define}. */
public enum ScheduleChange {
  /** The name was new. */
  CREATED,
  /** The definition has replaced another. */
  CHANGED,
  /** The schedule had this definition already, and its next occurrence stays. */
  UNCHANGED
}
