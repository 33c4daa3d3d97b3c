package io.escapement.spring;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * The writes that follow slow work. An {@link OnTask} method that returns this runs without a
 * transaction, so it holds no connection and no lock.
 *
 * <pre>{@code
 * @OnTask
 * InTransaction render(RenderInvoice task) {
 *   byte[] pdf = renderer.render(task.id());
 *   return () -> invoices.save(new Invoice(task.id(), pdf));
 * }
 * }</pre>
 */
@FunctionalInterface
public interface InTransaction {

  /** Runs in the transaction that completes the task. */
  void run() throws Exception;

  /** Writes that return the task's result, or null for none. */
  static InTransaction withResult(Callable<? extends @Nullable Object> writes) {
    return new WritesWithResult(writes);
  }
}
