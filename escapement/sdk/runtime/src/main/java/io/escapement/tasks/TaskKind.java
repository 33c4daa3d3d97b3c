package io.escapement.tasks;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a record the payload of a kind of task. The application that runs the kind declares it in
 * the ledger when it starts. What an operator has set takes precedence.
 *
 * <p>Times are a number with a unit: {@code 500ms}, {@code 30s}, {@code 10m}, {@code 2h}, {@code
 * 1d}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface TaskKind {

  /** The kind's name, without a slash. Tasks are stored under it, so keep it when you refactor. */
  String value();

  /**
   * The names that the kind had before. Their waiting tasks run, and {@link Tasks} finds them by
   * their ids. Keep a name for as long as its ids matter.
   */
  String[] formerNames() default {};

  /** The queue; by default that of the application. */
  String queue() default "";

  /** The channel that sends the tasks to an external system; by default a handler runs them. */
  String channel() default "";

  /** How often a task is tried before it is quarantined, up to 1,000; 20 by default. */
  int maxAttempts() default 0;

  /** How long an attempt may take; 10 minutes by default. */
  String timeout() default "";

  /** How soon a task is retried after its process has died; 30 seconds by default. */
  String lease() default "";

  /** The wait after the first failure, which doubles with each further one; 1 second by default. */
  String backoff() default "";

  /** The longest wait after a failure; 5 minutes by default. */
  String maxBackoff() default "";

  /** How many tasks may run at once, over all processes; unlimited by default. */
  int concurrency() default -1;

  /**
   * How many attempts may start in a time, over all processes: {@code 100/1s}. Unlimited by
   * default.
   */
  String rate() default "";

  /**
   * How many attempts may start at once after an idle time; by default what the {@link #rate}
   * allows in a tenth of a second, and at least one.
   */
  int burst() default -1;

  /** Whether tasks with the same {@linkplain TaskOptions#key key} are ordered or replaced. */
  KeyMode key() default KeyMode.NONE;

  /** Kinds with the same group share the order of their keys; by default the kind's name. */
  String keyGroup() default "";

  /**
   * With {@link KeyMode#REPLACE}, how long replacements may postpone the work, from the first
   * replaced task on; unlimited by default.
   */
  String maxWait() default "";

  /** Whether the outcome event in Kafka has the handler's result. */
  boolean publishResult() default false;
}
