package io.escapement.ledger.loop;

import io.escapement.ledger.Texts;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a body on a {@link LoopThread} until it is stopped; {@link Loops} starts it. After an
 * exception or Error the body is retried. The failure is reported for a while longer, so that one
 * that comes back every few turns does not seem to be over. Thread-safe.
 */
public final class Loop implements AutoCloseable {

  /** The work of a loop. All methods but {@link #wakeUp} run on the loop's thread. */
  @FunctionalInterface
  public interface Body {

    /** Returns the pause before the next turn. */
    Duration runOnce() throws InterruptedException;

    /**
     * Returns the pause after a failed turn; empty ends the loop, as an interrupt always does. It
     * doubles by default.
     */
    default Optional<Duration> onFailure(Throwable failure, int failuresInRow) {
      long millis = FIRST_RETRY.toMillis() << Math.min(failuresInRow - 1, 10);
      return Optional.of(Duration.ofMillis(Math.min(millis, LONGEST_RETRY.toMillis())));
    }

    /** Ends a wait in {@link #runOnce}, because the loop is being stopped. */
    default void wakeUp() {}

    /** Runs after the last turn. */
    default void finish() {}
  }

  private static final Logger LOG = LoggerFactory.getLogger(Loop.class);
  private static final Duration FIRST_RETRY = Duration.ofMillis(50);
  private static final Duration LONGEST_RETRY = Duration.ofSeconds(5);
  private static final Duration REPORTED_FOR = Duration.ofSeconds(10);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(10);

  private record Failure(String message, long atNanos, int inRow) {}

  private final Body body;
  private final LongSupplier nanoClock;
  private final String name;
  private final LoopThread.Place place;
  private volatile boolean interrupted;
  private volatile boolean stopping;
  private volatile Optional<Failure> last = Optional.empty();

  Loop(String name, LoopThread thread, Body body, LongSupplier nanoClock) {
    this.name = name;
    this.body = body;
    this.nanoClock = nanoClock;
    this.place = thread.placeFor(this);
  }

  void start(Duration delay) {
    place.start(delay);
  }

  boolean isStopping() {
    return stopping;
  }

  /** The last turn has left the thread interrupted. */
  void interrupted() {
    interrupted = true;
  }

  /** 0 if the last turn has succeeded. */
  public int failuresInRow() {
    return last.map(Failure::inRow).orElse(0);
  }

  Optional<String> failure() {
    long since = nanoClock.getAsLong() - REPORTED_FOR.toNanos();
    return last.filter(one -> one.inRow() > 0 || one.atNanos() - since > 0).map(Failure::message);
  }

  /** Ends the current or the next pause. */
  public void runSoon() {
    place.wake();
  }

  /** Lets the loop end after its current turn; does not wait for it. */
  public void stop() {
    stopping = true;
    place.wake();
    body.wakeUp();
  }

  /** Like {@link #stop}, and interrupts the current turn. */
  public void stopNow() {
    stop();
    place.interrupt();
  }

  @Override
  public void close() {
    close(STOP_LIMIT);
  }

  /** Stops the loop and waits for its end. Interrupts it after the time limit. */
  public void close(Duration limit) {
    stop();
    if (!awaitEnd(limit)) {
      place.interrupt();
      LOG.warn("{} did not stop within {}", name, limit);
    }
  }

  /** Returns false after the time limit, or if the caller is interrupted. */
  public boolean awaitEnd(Duration limit) {
    try {
      return place.awaitEnd(limit);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Returns the pause before the next turn; empty if the loop has finished. */
  Optional<Duration> takeTurn() {
    Optional<Duration> pause = Optional.empty();
    try {
      if (Thread.interrupted() || interrupted) {
        throw new InterruptedException();
      }
      pause = stopping ? Optional.empty() : runOnce();
    } catch (InterruptedException e) {
      if (!stopping) {
        failed(e);
      }
    } finally {
      if (pause.isEmpty()) {
        body.finish();
      }
    }
    return pause;
  }

  /** Returns the pause before the next turn; empty if there is none. */
  Optional<Duration> runOnce() throws InterruptedException {
    try {
      Duration pause = body.runOnce();
      if (failuresInRow() > 0) {
        last = last.map(one -> new Failure(one.message(), one.atNanos(), 0));
      }
      return Optional.of(pause);
    } catch (RuntimeException | Error e) {
      return failed(e);
    }
  }

  /** A failure that repeats is logged once. One that the stop has caused is not reported. */
  private Optional<Duration> failed(Throwable e) {
    int inRow = failuresInRow() + 1;
    // First, because reporting needs memory, which may have run out.
    Optional<Duration> pause = body.onFailure(e, inRow);
    LOG.debug("{}", name, e);
    if (!stopping) {
      String message = Texts.oneLine(e);
      if (!failure().equals(Optional.of(message))) {
        LOG.warn("{} failed: {}", name, message);
      }
      last = Optional.of(new Failure(message, nanoClock.getAsLong(), inRow));
    }
    return pause;
  }
}
