package io.escapement.api;

/**
 * Does the work of one kind. Implement one of the two subinterfaces: {@link EffectHandler} returns
 * bytes that are stored in the ledger, {@link TransactionalHandler} writes your own tables.
 *
 * <p>Handlers are found by {@link java.util.ServiceLoader}: name the class in {@code
 * META-INF/services/io.escapement.api.TaskHandler} of its jar.
 *
 * <p>One instance is called by many threads at once, and tasks run in any order. The effect is
 * committed once, together with the task's completion. Anything else that a handler does, like a
 * call to another system, is repeated when the task is retried.
 *
 * <p>An exception counts as {@link HandlerResult.Failed}. The thread is interrupted
 *
 * <ul>
 *   <li>when the lease is lost, at the latest after the kind's timeout, or the task is cancelled:
 *       the result is then discarded;
 *   <li>when the dispatcher stops and its drain limit is over.
 * </ul>
 */
public sealed interface TaskHandler permits EffectHandler, TransactionalHandler {
  /** The kind that this handler serves: the CloudEvent's {@code type}. */
  String kind();
}
