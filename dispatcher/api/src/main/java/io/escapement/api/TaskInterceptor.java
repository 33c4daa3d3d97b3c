package io.escapement.api;

import org.jspecify.annotations.Nullable;

/**
 * Wraps each attempt of a handler and each call of a channel, on its thread and outside of its
 * transaction. Use it to set the tenant or a security context, and to clear them afterwards.
 *
 * {@snippet :
 * TaskInterceptor tenants =
 *     (task, attempt) -> {
 *       TENANT.set(task.tenant());
 *       try {
 *         attempt.proceed();
 *       } finally {
 *         TENANT.remove();
 *       }
 *     };
 * }
 *
 * <p>One instance is called by many threads at once. Its time counts towards the attempt's timeout.
 */
@FunctionalInterface
public interface TaskInterceptor {

  /** The further interceptors, and then the handler with its transaction, or the call. */
  @FunctionalInterface
  interface Attempt {
    /**
     * Returns after the commit or rollback. Call it once, on the interceptor's thread.
     *
     * @throws Exception what the handler or channel has thrown, or why the transaction has failed
     */
    void proceed() throws Exception;
  }

  /**
   * Runs an attempt. An exception before {@link Attempt#proceed} fails the attempt, and a {@link
   * Snooze} postpones it. Afterwards, the attempt's outcome stands, whatever this method catches or
   * throws.
   *
   * @param task of a shared transaction or a batch, the first one
   */
  void intercept(Task task, Attempt attempt) throws Exception;

  /**
   * What this interceptor reads from a task, such as its tenant. Tasks {@linkplain
   * TransactionalHandler#tasksPerTransaction share a transaction} or a batch only if their keys are
   * equal. Must return at once, because no timeout applies.
   *
   * @return null if the task must have a transaction of its own, which is the default
   */
  default @Nullable String sharingKey(Task task) {
    return null;
  }
}
