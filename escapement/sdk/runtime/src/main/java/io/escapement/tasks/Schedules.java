package io.escapement.tasks;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Defines and changes schedules, which make a task for each of their occurrences. Each call is one
 * statement in the caller's transaction, and takes effect with its commit.
 *
 * <p>A schedule's name is unique within the application. One that is declared in code has the name
 * of its kind.
 *
 * <p>All methods throw an {@link IllegalArgumentException} for an invalid record or name, and a
 * {@link TaskException} if the database refuses the call, as it does an invalid cron expression or
 * zone.
 */
public interface Schedules {

  /**
   * Creates a schedule, or replaces its whole definition. New times count from now; a pause stays.
   */
  ScheduleChange define(String name, Record task, Recurrence recurrence);

  /**
   * Makes no more tasks until {@link #resume}.
   *
   * @return whether the schedule exists
   */
  boolean pause(String name);

  /**
   * Continues from now, without the occurrences during the pause.
   *
   * @return whether the schedule exists
   */
  boolean resume(String name);

  /**
   * Makes an additional task now, also while the schedule is paused.
   *
   * @return false if there is no such schedule, or {@link Overlap#SKIP} forbids it
   */
  boolean runNow(String name);

  /**
   * Deletes a schedule. The tasks that it has made stay.
   *
   * @return whether the schedule existed
   */
  boolean delete(String name);

  /** Looks a schedule up, without locking it. */
  Optional<ScheduleStatus> find(String name);

  /** The next times of a recurrence. It defines nothing. */
  List<Instant> preview(Recurrence recurrence, int count);

  /** The first times of a recurrence after an instant. */
  List<Instant> preview(Recurrence recurrence, Instant after, int count);
}
