package io.escapement.ledger.loop;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Runs a body's turns under a lock, or without it after a wait. */
record OneAtATime(Loop.Body body, Turn turn) implements Loop.Body {

  /** The lock that several loops share. */
  static final class Turn {
    private final Lock lock = new ReentrantLock(true);
    private final LongSupplier nanoClock;
    private final Duration longestWait;
    private volatile @Nullable Long takenNanos;

    Turn(LongSupplier nanoClock, Duration longestWait) {
      this.nanoClock = nanoClock;
      this.longestWait = longestWait;
    }

    /** The time for which the holder has had the lock counts as waited. */
    boolean take() throws InterruptedException {
      Long taken = takenNanos;
      long heldNanos = taken == null ? 0 : nanoClock.getAsLong() - taken;
      boolean locked = lock.tryLock(longestWait.toNanos() - heldNanos, TimeUnit.NANOSECONDS);
      if (locked) {
        takenNanos = nanoClock.getAsLong();
      }
      return locked;
    }

    void release() {
      takenNanos = null;
      lock.unlock();
    }
  }

  @Override
  public Duration runOnce() throws InterruptedException {
    boolean locked = turn.take();
    try {
      return body.runOnce();
    } finally {
      if (locked) {
        turn.release();
      }
    }
  }

  @Override
  public Optional<Duration> onFailure(Throwable failure, int failuresInRow) {
    return body.onFailure(failure, failuresInRow);
  }

  @Override
  public void wakeUp() {
    body.wakeUp();
  }

  @Override
  public void finish() {
    body.finish();
  }
}
