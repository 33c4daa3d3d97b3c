package io.escapement.ledger.loop;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

/** Runs a body's turns under a lock, or without it after a wait. */
record OneAtATime(Loop.Body body, Lock turn, Duration longestWait) implements Loop.Body {
  @Override
  public Duration runOnce() throws InterruptedException {
    boolean locked = turn.tryLock(longestWait.toNanos(), TimeUnit.NANOSECONDS);
    try {
      return body.runOnce();
    } finally {
      if (locked) {
        turn.unlock();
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
