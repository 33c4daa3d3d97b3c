package io.escapement.dispatcher.discovery;

import io.escapement.ledger.DueTasks.DueTask;
import io.escapement.ledger.Prelude;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Horizon;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Messages from other threads to the driver's thread, which handles them with {@link #read} and
 * {@link #await}. Sending never blocks. Hints beyond a limit are dropped, and the ledger is asked
 * instead; the other messages are bounded by the tasks in flight.
 */
public final class DriverMailbox {

  private static final int MAX_WAITING_HINTS = 50_000;
  private static final int MAX_MESSAGES_PER_TURN = 1_000;

  private final TaskFinder finder;
  private final BlockingQueue<Runnable> messages = new LinkedBlockingQueue<>();
  private final AtomicInteger waitingHints = new AtomicInteger();
  private final AtomicBoolean searchWaits = new AtomicBoolean();

  public DriverMailbox(TaskFinder finder) {
    this.finder = finder;
  }

  /**
   * Sets the slots that this process owns. Tasks in flight of other slots continue.
   *
   * @return counted down when the timers of all other slots are cancelled
   */
  CountDownLatch setSlots(Set<Integer> slots) {
    CountDownLatch done = new CountDownLatch(1);
    messages.add(
        () -> {
          finder.setSlots(slots);
          done.countDown();
        });
    return done;
  }

  void hint(List<Hint> hints) {
    if (waitingHints.addAndGet(hints.size()) > MAX_WAITING_HINTS) {
      waitingHints.addAndGet(-hints.size());
      reload();
      return;
    }
    messages.add(
        () -> {
          waitingHints.addAndGet(-hints.size());
          hints.forEach(finder::hint);
        });
  }

  /**
   * A transaction has enqueued requests that are due.
   *
   * @param own whether this process has committed it
   */
  void requested(long transaction, boolean own) {
    if (messages.size() < MAX_MESSAGES_PER_TURN) {
      messages.add(() -> finder.requested(transaction, own));
    }
  }

  /** As {@code WakeUps.offer}. Unlike the other messages, it blocks. */
  boolean offer(Set<String> kinds, Prelude admission) {
    if (!finder.serves(kinds) || messages.size() >= MAX_MESSAGES_PER_TURN) {
      return false;
    }
    AdmissionOffer offer = new AdmissionOffer(admission);
    messages.add(() -> finder.offered(offer));
    return offer.await();
  }

  /** Tasks have new due times, and no hints. */
  void searchAndLoad() {
    if (!searchWaits.getAndSet(true)) {
      messages.add(
          () -> {
            searchWaits.set(false);
            finder.searchAndLoad();
          });
    }
  }

  /** The interval is null while hints make searches unnecessary. */
  void searchAtLeastEvery(Supplier<@Nullable Duration> interval) {
    messages.add(() -> finder.searchAtLeastEvery(interval));
  }

  /** This process has admitted tasks. Their hints follow. */
  public void admitted(List<DueTask> tasks) {
    hint(
        tasks.stream()
            .map(one -> new Hint(one.task(), one.tenant(), one.slot(), one.dueAt()))
            .toList());
  }

  /** This process has made tasks the first of their keys. Their hints follow. */
  public void promoted(List<Horizon.Entry> tasks) {
    messages.add(() -> tasks.forEach(task -> finder.promoted(new Hint(task))));
  }

  /** Hints may have been lost, or belong to transactions that a failover has undone. */
  public void reload() {
    messages.add(finder::reload);
  }

  /**
   * An attempt is no longer in flight.
   *
   * @param dueAgain when its task is due again; null if never
   */
  public void finished(ClaimedTask attempt, @Nullable Instant dueAgain) {
    messages.add(
        () -> {
          finder.ended(attempt);
          if (dueAgain != null) {
            finder.hint(new Hint(attempt.task(), attempt.tenant(), attempt.slot(), dueAgain));
          }
        });
  }

  /** Ends the driver's wait, because another task may start now. */
  public void wakeUp() {
    if (messages.isEmpty()) {
      messages.add(() -> {});
    }
  }

  /** Handles waiting messages, up to a limit; returns how many. */
  public int read() {
    int read = 0;
    Runnable message = messages.poll();
    while (message != null) {
      message.run();
      read++;
      message = read < MAX_MESSAGES_PER_TURN ? messages.poll() : null;
    }
    return read;
  }

  /** Waits for a message and handles it. */
  public void await(long atMostNanos) throws InterruptedException {
    Runnable message = messages.poll(Math.max(0, atMostNanos), TimeUnit.NANOSECONDS);
    if (message != null) {
      message.run();
    }
  }
}
