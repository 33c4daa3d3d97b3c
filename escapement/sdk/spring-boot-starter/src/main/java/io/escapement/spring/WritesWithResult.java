package io.escapement.spring;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** See {@link InTransaction#withResult}. */
record WritesWithResult(Callable<? extends @Nullable Object> writes) implements InTransaction {

  @Override
  public void run() throws Exception {
    writes.call();
  }
}
