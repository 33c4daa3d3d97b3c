package io.escapement.console;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.escapement.console.view.Rows;
import io.escapement.console.view.View;
import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Reads the state of the ledger in the background, so that no page waits for it. It reads every ten
 * seconds while the console has visitors, and otherwise once a minute.
 */
final class Watch implements Loop.Body, AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration IDLE_INTERVAL = Duration.ofMinutes(1);
  private static final Duration CHANGE_WAIT = Duration.ofSeconds(1);

  private final ConsoleLedger ledger;
  private final AtomicReference<CountDownLatch> nextRead =
      new AtomicReference<>(new CountDownLatch(1));
  private final Loop loop;
  private long writtenBytes;
  private Instant writtenAt;

  /** Idle at first, so that the first visitor does not see parts that were still starting. */
  private volatile long visitedNanos = System.nanoTime() - IDLE_INTERVAL.toNanos();

  private volatile View view;

  /**
   * Reads the first state.
   *
   * @throws io.escapement.ledger.LedgerException if the ledger does not answer
   */
  Watch(ConsoleLedger ledger) {
    this.ledger = ledger;
    this.writtenBytes = ledger.writtenBytes();
    this.writtenAt = Instant.now();
    this.view = read();
    this.loop = new Loops(System::nanoTime).startAfter(INTERVAL, "escapement-console", this);
  }

  /** Returns the state for a page, and notes that the console has a visitor. */
  View view() {
    boolean wasIdle = isIdle();
    // Before the refresh, or the loop would choose the idle interval once more.
    visitedNanos = System.nanoTime();
    if (wasIdle) {
      refresh();
    }
    return view;
  }

  /** Reads the state now, and waits a moment for it, so that the next page shows a change. */
  void refresh() {
    CountDownLatch read = nextRead.get();
    loop.runSoon();
    try {
      read.await(CHANGE_WAIT.toMillis(), MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public Duration runOnce() {
    CountDownLatch thisRead = nextRead.getAndSet(new CountDownLatch(1));
    view = read();
    thisRead.countDown();
    return pause();
  }

  /** The console has no health of its own, so its pages show the failure. */
  @Override
  public Optional<Duration> onFailure(Throwable failure, int failuresInRow) {
    view = view.failed(Texts.oneLine(failure));
    return Optional.of(pause());
  }

  private Duration pause() {
    return isIdle() ? IDLE_INTERVAL : INTERVAL;
  }

  private boolean isIdle() {
    return System.nanoTime() - visitedNanos > IDLE_INTERVAL.toNanos();
  }

  private View read() {
    Status status = ledger.status();
    long written = ledger.writtenBytes();
    Instant now = Instant.now();
    double seconds = Math.max(1, Duration.between(writtenAt, now).toMillis() / 1_000.0);
    double logPerSecond = (written - writtenBytes) / seconds;
    writtenBytes = written;
    writtenAt = now;
    return new View(
        status,
        ledger.work(),
        ledger.slots(),
        ledger.kindChannels(),
        ledger.parkedGroups().stream().mapToLong(Rows.ParkedGroup::calls).sum(),
        ledger.retrying(),
        logPerSecond,
        null);
  }

  @Override
  public void close() {
    loop.stop();
  }
}
