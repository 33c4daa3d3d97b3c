package io.escapement.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method call an external system for the tasks of a kind, and declares the channel
 * that the record's {@link io.escapement.tasks.TaskKind} names.
 *
 * <pre>{@code
 * @TaskKind(value = "order.refund", channel = "payments") record Refund(long order) {}
 *
 * @OnSend(contract = IDEMPOTENT) SendResult refund(Refund refund, Task task)
 * }</pre>
 *
 * <p>The second parameter is optional: a {@link io.escapement.api.Task} or a {@link
 * io.escapement.api.Call}. The method returns a {@link io.escapement.api.SendResult}, or is void if
 * returning means accepted. {@link io.escapement.api.Snooze} says that nothing was sent, and uses
 * no try. After any other exception the outcome is unknown, and the contract decides what follows.
 *
 * <p>It runs on a virtual thread, without a transaction. Methods for one channel must have the same
 * attributes. The properties {@code escapement.channels.NAME.*} take precedence over them, and an
 * operator's definition over both. Times are a number with a unit, such as {@code 30s}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface OnSend {

  /** Can't change once the channel is declared. */
  ChannelContract contract() default ChannelContract.OPAQUE;

  /** How long a call may take; 10 seconds by default. */
  String timeout() default "";

  /** Required for {@code QUERYABLE}: how long after a call a query is sure to find it. */
  String settle() default "";

  /** For {@code IDEMPOTENT}: how long the provider remembers a key; for ever by default. */
  String keyRetention() default "";
}
