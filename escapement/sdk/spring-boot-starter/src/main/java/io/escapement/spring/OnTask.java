package io.escapement.spring;

import io.escapement.tasks.Missed;
import io.escapement.tasks.Overlap;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method the handler of a kind. Its first parameter is a record with {@link
 * io.escapement.tasks.TaskKind}.
 *
 * <pre>{@code
 * @OnTask void close(CloseBooking task)
 * @OnTask Quote quote(PriceTrip task)                 // with a result
 * @OnTask void close(List<CloseBooking> tasks)        // a batch
 * @OnTask InTransaction render(RenderInvoice task)    // slow work first
 * @OnTask(cron = "30 2 * * *") void purge(Purge task) // on a schedule
 * }</pre>
 *
 * <p>The method runs in a transaction of Spring's transaction manager. Writes through JPA, {@code
 * JdbcClient} and {@code @Transactional} services commit if and only if the task is done. Any
 * exception rolls them back, also a checked one, and the task is retried. Throw {@link
 * io.escapement.api.Snooze} to run it later without using a try.
 *
 * <p>A method for one task may have a second parameter {@link io.escapement.api.Task}, and may
 * return the task's {@linkplain io.escapement.tasks.Tasks#result result}, which is stored as JSON
 * of at most 256 KiB, or a {@link io.escapement.api.HandlerResult}. A method for a batch may have a
 * second parameter {@code List<Task>}, and may return a list with one result for each task.
 *
 * <p>With {@link #cron} or {@link #every}, the application declares a schedule at each start. It is
 * paused when only instances without it run. Each occurrence is one task, however many instances
 * run. The record must have no components; {@link io.escapement.api.Task#occurrenceTime} says which
 * occurrence it is. {@link #cron}, {@link #zone} and {@link #every} may have placeholders such as
 * <code>${purge.cron}</code>.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface OnTask {

  /**
   * How many tasks may share a transaction, up to 5,000; for a batch, its largest size. If one of
   * them fails, the others are rolled back and run again, which costs them no try. The default, 0,
   * means one task, or 500 for a batch.
   */
  int tasksPerTransaction() default 0;

  /**
   * Whether tasks of different tenants may share a transaction or a batch; see {@link
   * io.escapement.api.TransactionalHandler#acrossTenants}.
   */
  boolean acrossTenants() default false;

  /**
   * Minute, hour, day of month, month and day of week: {@code 30 2 * * *}. Spring's six fields are
   * accepted if the second is 0. {@code -} means no schedule.
   */
  String cron() default "";

  /** The time zone of {@link #cron}, such as {@code Europe/Berlin}; UTC by default. */
  String zone() default "";

  /**
   * A fixed interval instead of {@link #cron}, such as {@code 15m}. {@code -} means no schedule.
   */
  String every() default "";

  /** What becomes of an occurrence while the previous one is outstanding. */
  Overlap overlap() default Overlap.SKIP;

  /** Which occurrences run after an outage. */
  Missed missed() default Missed.LATEST;
}
