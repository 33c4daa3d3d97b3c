package io.escapement.tasks;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a record the payload of a kind of task. The application that runs the kind declares it in
 * the ledger when it starts. What an operator has set with {@code define_kind} takes precedence.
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
}
