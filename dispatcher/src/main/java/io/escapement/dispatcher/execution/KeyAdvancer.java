package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.KeyCalls;
import io.escapement.ledger.dispatch.KeyCalls.AdvancedKeys;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Lets the next task of a key start as soon as the one before it has ended here. One call serves
 * all tasks that have ended since the last.
 *
 * <p>A claim does not say whether a subject is a key. So every subject causes a call, and calls
 * become rare while they find nothing.
 */
public final class KeyAdvancer implements Loop.Body {

  private static final int BATCH = 1_000;
  private static final long LONGEST_PAUSE_MILLIS = 100;

  private final KeyCalls ledger;
  private final Duration sweep;
  private final BiConsumer<String, List<Horizon.Entry>> promoted;
  private final Semaphore wanted = new Semaphore(0);
  private long pauseMillis;

  /**
   * Creates the body of a loop.
   *
   * @param sweep how often it calls anyway, for processes that were killed before their call
   * @param promoted receives a queue and its tasks that have become the first of their keys
   */
  public KeyAdvancer(
      KeyCalls ledger, Duration sweep, BiConsumer<String, List<Horizon.Entry>> promoted) {
    this.ledger = ledger;
    this.sweep = sweep;
    this.promoted = promoted;
  }

  /** The ledger has committed the end of a task; any thread. */
  public void ended(ClaimedTask task) {
    if (task.subject() != null) {
      wakeUp();
    }
  }

  @Override
  public void wakeUp() {
    if (wanted.availablePermits() == 0) {
      wanted.release();
    }
  }

  @Override
  public Duration runOnce() throws InterruptedException {
    if (wanted.tryAcquire(sweep.toNanos(), TimeUnit.NANOSECONDS)) {
      wanted.drainPermits();
    }
    AdvancedKeys advanced;
    try {
      advanced = ledger.advance(BATCH);
    } catch (RuntimeException e) {
      wakeUp();
      throw e;
    }
    advanced.byQueue().forEach(promoted);
    if (advanced.more() || advanced.locked()) {
      wakeUp();
    }
    boolean useful = advanced.more() || !advanced.byQueue().isEmpty();
    pauseMillis = useful ? 0 : Math.clamp(2 * pauseMillis, 1, LONGEST_PAUSE_MILLIS);
    return Duration.ofMillis(pauseMillis);
  }
}
