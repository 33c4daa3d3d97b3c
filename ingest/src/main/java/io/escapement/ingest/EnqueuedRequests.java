package io.escapement.ingest;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.IngestLedger.Enqueued;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the ledger decide what applications have enqueued in their own transactions. It asks at
 * short intervals: a notification would make their commits wait for each other.
 */
final class EnqueuedRequests implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(EnqueuedRequests.class);

  /** While there were requests lately. */
  private static final Duration SHORT_PAUSE = Duration.ofMillis(25);

  private static final Duration LONG_PAUSE = Duration.ofMillis(250);
  private static final Duration LATELY = Duration.ofMinutes(1);

  /** How often requests are tried again that wait for room. */
  private static final Duration ROOM_RETRY = Duration.ofMillis(250);

  private static final Duration STOP_LIMIT = Duration.ofSeconds(10);

  private final IngestLedger ledger;
  private final LongSupplier nanoClock;
  private final int batch;
  private final RetryDelay retry;
  private final CountDownLatch stop = new CountDownLatch(1);
  private final Thread thread =
      Thread.ofPlatform().daemon().name("escapement-enqueued").unstarted(this::run);

  /** Of the last call: only later commits are of interest. */
  private @Nullable String snapshot;

  private long roomNanos;
  private long lastSeenNanos;

  EnqueuedRequests(IngestLedger ledger, int batch, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.retry = new RetryDelay(Duration.ofMillis(100), Duration.ofSeconds(5), nanoClock);
    this.roomNanos = nanoClock.getAsLong();
    this.lastSeenNanos = nanoClock.getAsLong() - LATELY.toNanos();
    this.ledger = ledger;
    this.batch = batch;
  }

  void start() {
    thread.start();
  }

  private void run() {
    Duration pause = Duration.ZERO;
    try {
      while (!stop.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
        pause = runOnce();
      }
    } catch (InterruptedException e) {
      LOG.debug("interrupted");
    }
  }

  /** Returns how long to wait before the next turn. */
  Duration runOnce() {
    long now = nanoClock.getAsLong();
    try {
      Enqueued found = decide(snapshot, false);
      snapshot = found.snapshot();
      if (found.seen() > 0) {
        lastSeenNanos = now;
      }
      if (now - roomNanos >= 0) {
        roomNanos = now + ROOM_RETRY.toNanos();
        decide(null, true);
      }
      retry.succeeded();
      return found.more()
          ? Duration.ZERO
          : now - lastSeenNanos < LATELY.toNanos() ? SHORT_PAUSE : LONG_PAUSE;
    } catch (RuntimeException e) {
      Duration delay = retry.failed();
      LOG.warn(
          "enqueued requests wait, trying again in {} ms: {}", delay.toMillis(), Texts.oneLine(e));
      return delay;
    }
  }

  /** If the ledger can't store a request, finds it by deciding fewer at once, and refuses it. */
  private Enqueued decide(@Nullable String since, boolean waiting) {
    for (int limit = batch; ; limit /= 2) {
      try {
        return ledger.decideEnqueued(since, waiting, limit, null);
      } catch (LedgerException e) {
        if (!e.blamesContent() && !e.blamesSize()) {
          throw e;
        }
        if (limit == 1) {
          LOG.error("an enqueued request can't be stored and is refused: {}", Texts.oneLine(e));
          return ledger.decideEnqueued(since, waiting, 1, Texts.oneLine(e));
        }
      }
    }
  }

  /** Ends after the current call. */
  @Override
  public void close() {
    stop.countDown();
    try {
      if (thread.isAlive() && !thread.join(STOP_LIMIT)) {
        LOG.warn("enqueued requests are still being decided");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
