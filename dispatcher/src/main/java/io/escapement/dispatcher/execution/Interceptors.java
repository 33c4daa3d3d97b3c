package io.escapement.dispatcher.execution;

import io.escapement.api.Task;
import io.escapement.api.TaskInterceptor;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The interceptors of a process; the first is the outermost. Thread-safe. */
public final class Interceptors {

  private static final Logger LOG = LoggerFactory.getLogger(Interceptors.class);

  private final List<TaskInterceptor> all;

  /** Each warning is logged once for a kind. */
  private final Set<List<String>> warned = ConcurrentHashMap.newKeySet();

  public Interceptors(List<? extends TaskInterceptor> all) {
    this.all = List.copyOf(all);
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  /** The keys of all interceptors; null if the task may not share a transaction. */
  @Nullable List<String> sharingKeys(String kind, Supplier<Task> reader) {
    if (all.isEmpty()) {
      return List.of();
    }
    List<String> keys = new ArrayList<>();
    try {
      Task task = reader.get();
      for (TaskInterceptor interceptor : all) {
        String key = interceptor.sharingKey(task);
        if (key == null) {
          warnOfNoSharing(kind, nameOf(interceptor) + " gives them no sharingKey");
          return null;
        }
        keys.add(key);
      }
    } catch (Throwable e) {
      warnOfNoSharing(kind, "their sharingKey has failed with " + e.getClass().getName());
      return null;
    }
    return keys;
  }

  private void warnOfNoSharing(String kind, String why) {
    if (warned.add(List.of(kind, why))) {
      LOG.warn(
          "kind {}: tasks run alone instead of sharing transactions, because {}; let"
              + " TaskInterceptor.sharingKey return what the interceptor reads, such as the tenant",
          kind,
          why);
    }
  }

  /**
   * Returns or throws as the work does, whatever the interceptors do after it. If they don't let it
   * run, this throws their reason.
   */
  <T> T call(Task task, Callable<T> work) throws Exception {
    return all.isEmpty() ? work.call() : call(task, work, result -> null);
  }

  /** Also lets the interceptors see the failure that a result of the work stands for. */
  <T> T call(Task task, Callable<T> work, Function<T, @Nullable Throwable> failureIn)
      throws Exception {
    Chain<T> chain = new Chain<>(task, work, failureIn);
    try {
      chain.run(0);
    } catch (Throwable e) {
      if (chain.reached
          && !chain.isFromWork(e)
          && warned.add(List.of(task.kind(), e.getClass().getName()))) {
        LOG.error(
            "kind {}: an interceptor has failed after its attempt, whose outcome stands; further"
                + " failures of this type are not logged",
            task.kind(),
            e);
      }
    }
    if (chain.result != null) {
      return chain.result;
    }
    throw exception(Objects.requireNonNull(chain.failure));
  }

  private static Exception exception(Throwable thrown) {
    if (thrown instanceof Error error) {
      throw error;
    }
    return thrown instanceof Exception e ? e : new UndeclaredThrowableException(thrown);
  }

  private static String nameOf(TaskInterceptor interceptor) {
    return "the interceptor " + interceptor.getClass().getName();
  }

  /** One attempt's way through the interceptors. */
  private final class Chain<T> {
    private static final int MAX_CAUSES = 10;

    private final Task task;
    private final Callable<T> work;
    private final Function<T, @Nullable Throwable> failureIn;
    private final Thread thread = Thread.currentThread();

    /** The interceptor that may proceed now; negative if none. */
    private int turn;

    private boolean reached;
    private @Nullable T result;

    /** The innermost one, because an outer interceptor may hide it. */
    private @Nullable Throwable failure;

    Chain(Task task, Callable<T> work, Function<T, @Nullable Throwable> failureIn) {
      this.task = task;
      this.work = work;
      this.failureIn = failureIn;
    }

    void run(int index) throws Exception {
      turn = index;
      try {
        if (index == all.size()) {
          runWork();
          return;
        }
        all.get(index).intercept(task, () -> proceedFrom(index));
        if (turn == index) {
          throw new IllegalStateException(
              nameOf(all.get(index))
                  + " has returned without running the task; call attempt.proceed(), or throw");
        }
      } catch (Throwable e) {
        if (failure == null && result == null) {
          failure = e;
        }
        throw e;
      } finally {
        turn = -1;
      }
    }

    private void proceedFrom(int index) throws Exception {
      if (!Thread.currentThread().equals(thread) || turn != index) {
        throw new IllegalStateException(
            nameOf(all.get(index)) + " must call attempt.proceed() once, on its own thread");
      }
      run(index + 1);
    }

    private void runWork() throws Exception {
      reached = true;
      T returned = Objects.requireNonNull(work.call(), "the handler returned null");
      result = returned;
      failure = failureIn.apply(returned);
      if (failure != null) {
        throw exception(failure);
      }
    }

    boolean isFromWork(Throwable thrown) {
      Throwable cause = thrown;
      for (int i = 0; i < MAX_CAUSES && cause != null; i++) {
        if (cause.equals(failure)) {
          return true;
        }
        cause = cause.getCause();
      }
      return false;
    }
  }
}
