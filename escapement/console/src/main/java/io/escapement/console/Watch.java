package io.escapement.console;

import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Reads the state of the ledger, so that no page waits for that, and remembers an hour of figures.
 * Every ten seconds while somebody looks, otherwise once a minute.
 */
final class Watch implements Loop.Body, AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration IDLE_INTERVAL = Duration.ofMinutes(1);
  private static final int SAMPLES = 360;

  private final ConsoleLedger ledger;
  private final Deque<Rows.Sample> hour = new ArrayDeque<>();
  private final Loop loop;
  private long writtenBytes;
  private Instant writtenAt;
  private volatile long visitedNanos = System.nanoTime();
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

  /** For somebody who looks. */
  View view() {
    if (isIdle()) {
      wake();
    }
    visitedNanos = System.nanoTime();
    return view;
  }

  /** Reads the state soon, after a change. */
  void wake() {
    loop.runSoon();
  }

  @Override
  public Duration runOnce() {
    view = read();
    return pause();
  }

  /** The console has no health of its own, so its pages show the failure. */
  @Override
  public Optional<Duration> onFailure(Throwable failure, int failuresInRow) {
    View old = view;
    view =
        new View(
            old.status(),
            old.work(),
            old.paused(),
            old.slots(),
            old.parkedCalls(),
            old.hour(),
            old.logPerSecond(),
            Texts.oneLine(failure));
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
    long due = status.backlog().stream().mapToLong(Status.Backlog::due).sum();
    hour.add(
        new Rows.Sample(
            status.readAt(),
            status.lateness().claims() / 10.0,
            status.lateness().p99Millis(),
            due));
    if (hour.size() > SAMPLES) {
      hour.remove();
    }
    long written = ledger.writtenBytes();
    Instant now = Instant.now();
    double seconds = Math.max(1, Duration.between(writtenAt, now).toMillis() / 1_000.0);
    double logPerSecond = (written - writtenBytes) / seconds;
    writtenBytes = written;
    writtenAt = now;
    return new View(
        status,
        ledger.work(),
        ledger.paused(),
        ledger.slots(),
        ledger.parkedGroups().stream().mapToLong(Rows.ParkedGroup::calls).sum(),
        List.copyOf(hour),
        logPerSecond,
        null);
  }

  @Override
  public void close() {
    loop.stop();
  }
}
