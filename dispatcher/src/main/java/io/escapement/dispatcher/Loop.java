package io.escapement.dispatcher;

import io.escapement.ledger.Texts;
import io.github.resilience4j.core.IntervalFunction;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a body on its own thread until it is stopped. After an exception or Error the body is
 * retried with growing pauses. The failure is reported until the body has succeeded for a while, so
 * that one that comes back every few turns does not seem to be over.
 */
final class Loop implements AutoCloseable {

  /** A body that waits a bounded time if there is nothing to do. */
  @FunctionalInterface
  interface Body {
    void runOnce() throws InterruptedException;
  }

  /** A body that returns how long to wait before it runs again. */
  @FunctionalInterface
  interface PeriodicBody {
    Duration runOnce() throws InterruptedException;
  }

  private static final Logger LOG = LoggerFactory.getLogger(Loop.class);
  private static final IntervalFunction BACKOFF =
      IntervalFunction.ofExponentialBackoff(Duration.ofMillis(50), 2, Duration.ofSeconds(5));
  private static final long QUIET_MILLIS = 10_000;

  /** With the pauses between them, at least six seconds. */
  private static final int FAILURES_UNTIL_BROKEN = 8;

  private static final Duration STOP_LIMIT = Duration.ofSeconds(10);

  private final String name;
  private final LongSupplier nanoClock;
  private final Map<String, String> failures;
  private final PeriodicBody body;
  private final Runnable wakeUp;
  private final CountDownLatch stop = new CountDownLatch(1);
  private final Thread thread;
  private int failuresInRow;
  private long lastFailureNanos;
  private volatile boolean broken;

  Loop(
      String name,
      Map<String, String> failures,
      PeriodicBody body,
      Runnable wakeUp,
      Runnable atEnd,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.name = name;
    this.failures = failures;
    this.body = body;
    this.wakeUp = wakeUp;
    this.thread = new Thread(() -> run(atEnd), name);
    thread.setDaemon(true);
  }

  static Loop start(String name, Map<String, String> failures, LongSupplier nanoClock, Body body) {
    return start(name, failures, nanoClock, body, () -> {}, () -> {});
  }

  /**
   * Starts a loop.
   *
   * @param failures holds the loop's last failure, by its name
   * @param wakeUp ends the body's wait when the loop is stopped
   * @param atEnd runs last, on the loop's thread
   */
  static Loop start(
      String name,
      Map<String, String> failures,
      LongSupplier nanoClock,
      Body body,
      Runnable wakeUp,
      Runnable atEnd) {
    PeriodicBody withoutPause =
        () -> {
          body.runOnce();
          return Duration.ZERO;
        };
    Loop loop = new Loop(name, failures, withoutPause, wakeUp, atEnd, nanoClock);
    loop.thread.start();
    return loop;
  }

  static Loop startPeriodic(
      String name, Map<String, String> failures, LongSupplier nanoClock, PeriodicBody body) {
    Loop loop = new Loop(name, failures, body, () -> {}, () -> {}, nanoClock);
    loop.thread.start();
    return loop;
  }

  /** Lets the loop end after its current turn; does not wait for it. */
  void stop() {
    stop.countDown();
    wakeUp.run();
  }

  /** Whether the last turns have all failed, for so long that it is not a short fault. */
  boolean isBroken() {
    return broken;
  }

  /** Ends a wait of the loop's body. */
  void interrupt() {
    thread.interrupt();
  }

  /** Stops the loop and waits for its end, a bounded time. */
  @Override
  public void close() {
    stop();
    try {
      if (!thread.join(STOP_LIMIT)) {
        thread.interrupt();
        LOG.warn("{} did not stop within {}", name, STOP_LIMIT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run(Runnable atEnd) {
    long pauseMillis = 0;
    try {
      while (!stop.await(pauseMillis, TimeUnit.MILLISECONDS)) {
        pauseMillis = runOnce();
      }
    } catch (InterruptedException e) {
      LOG.debug("{} was interrupted", name);
    }
    atEnd.run();
  }

  /** Returns the pause before the next turn. */
  long runOnce() throws InterruptedException {
    try {
      Duration pause = body.runOnce();
      failuresInRow = 0;
      broken = false;
      if (nanoClock.getAsLong() - lastFailureNanos >= TimeUnit.MILLISECONDS.toNanos(QUIET_MILLIS)) {
        failures.remove(name);
      }
      long pauseMillis = pause.toMillis();
      return failures.containsKey(name) ? Math.min(pauseMillis, QUIET_MILLIS) : pauseMillis;
    } catch (RuntimeException | Error e) {
      lastFailureNanos = nanoClock.getAsLong();
      failures.put(name, Texts.oneLine(e));
      long pauseMillis = BACKOFF.apply(++failuresInRow);
      broken = failuresInRow >= FAILURES_UNTIL_BROKEN;
      LOG.warn("{} failed, retrying in {} ms: {}", name, pauseMillis, failures.get(name));
      LOG.debug("{}", name, e);
      return pauseMillis;
    }
  }
}
