package io.escapement.cli;

import io.escapement.cli.base.Logging;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Handles Ctrl-C and SIGTERM: the first signal asks for an orderly stop, the second ends the
 * process immediately.
 *
 * <p>A shutdown hook can't do this. All hooks run at the same time, so the embedded database would
 * stop while tasks still need it, and a second signal would have no effect. {@code sun.misc.Signal}
 * is called by reflection, because the compiler's warning about it can't be suppressed.
 */
public final class StopSignal {

  private static final int EXIT_BY_SIGNAL = 130;
  private static final long START_GRACE_SECONDS = 15;

  private final CompletableFuture<Void> first = new CompletableFuture<>();
  private final AtomicInteger count = new AtomicInteger();

  private StopSignal() {}

  /** Replaces the JVM's own handlers. Call it once per process. */
  public static StopSignal install() {
    StopSignal stop = new StopSignal();
    handle("INT", stop::handleSignal);
    handle("TERM", stop::handleSignal);
    return stop;
  }

  /** Like {@link #install}, for a process whose parent decides what Ctrl-C does. */
  public static StopSignal installIgnoringCtrlC() {
    StopSignal stop = install();
    handle("INT", () -> {});
    return stop;
  }

  /** Completed by the first signal. */
  public CompletableFuture<Void> requested() {
    return first;
  }

  /**
   * Runs a start of child processes. Ctrl-C reaches them too, so the start may fail or hang after
   * the first signal. The process then ends as after the second one.
   */
  public <T> T whileStarting(Supplier<T> start) {
    CompletableFuture<Void> hangs =
        first.thenRunAsync(
            () -> {}, CompletableFuture.delayedExecutor(START_GRACE_SECONDS, TimeUnit.SECONDS));
    var _ = hangs.thenRun(StopSignal::exit);
    try {
      return start.get();
    } catch (RuntimeException e) {
      if (first.isDone()) {
        exit();
      }
      throw e;
    } finally {
      hangs.cancel(false);
    }
  }

  private static void handle(String name, Runnable action) {
    try {
      Class<?> signalClass = Class.forName("sun.misc.Signal");
      Class<?> handlerClass = Class.forName("sun.misc.SignalHandler");
      Object signal = signalClass.getConstructor(String.class).newInstance(name);
      InvocationHandler onSignal =
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "handle" -> {
                  action.run();
                  yield null;
                }
                case "equals" -> arguments != null && same(proxy, arguments[0]);
                case "hashCode" -> System.identityHashCode(proxy);
                default -> "StopSignal";
              };
      Object handler =
          Proxy.newProxyInstance(
              StopSignal.class.getClassLoader(), new Class<?>[] {handlerClass}, onSignal);
      signalClass.getMethod("handle", signalClass, handlerClass).invoke(null, signal, handler);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this Java runtime does not support signal handlers", e);
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private static boolean same(Object proxy, Object other) {
    return proxy == other;
  }

  private void handleSignal() {
    if (count.incrementAndGet() == 1) {
      first.complete(null);
    } else {
      Thread.ofPlatform().daemon().start(StopSignal::exit);
    }
  }

  private static void exit() {
    // Errors of the work that is interrupted now are expected.
    Logging.turnOff();
    // Shutdown hooks still run, and stop the embedded database.
    System.exit(EXIT_BY_SIGNAL);
  }
}
