package io.escapement.ledger.loop;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A daemon thread that runs the turns of one or several loops, the most overdue one first. It lives
 * while it has a loop. Thread-safe.
 */
final class LoopThread {
  /** A loop's place on the thread. The thread's lock guards the fields. */
  final class Place {
    private final Loop loop;
    private long dueNanos;
    private boolean woken;
    private boolean ended;

    private Place(Loop loop) {
      this.loop = loop;
    }

    void start(Duration delay) {
      synchronized (LoopThread.this) {
        dueNanos = System.nanoTime() + delay.toNanos();
        places.add(this);
        if (thread == null) {
          thread = Thread.ofPlatform().daemon().name(name).start(LoopThread.this::run);
        }
        LoopThread.this.notifyAll();
      }
    }

    /** Ends the current or the next pause. */
    void wake() {
      synchronized (LoopThread.this) {
        long now = System.nanoTime();
        woken = true;
        dueNanos = dueNanos - now < 0 ? dueNanos : now;
        LoopThread.this.notifyAll();
      }
    }

    /** Interrupts the running turn, unless it is that of a loop which goes on. */
    void interrupt() {
      synchronized (LoopThread.this) {
        if (running != null && running.loop.isStopping() && thread != null) {
          thread.interrupt();
        }
      }
    }

    /** After the end of the last loop, the thread has ended too. */
    boolean awaitEnd(Duration limit) throws InterruptedException {
      long endNanos = System.nanoTime() + limit.toNanos();
      Thread last;
      synchronized (LoopThread.this) {
        while (!ended) {
          long left = endNanos - System.nanoTime();
          if (left <= 0) {
            return false;
          }
          TimeUnit.NANOSECONDS.timedWait(LoopThread.this, left);
        }
        last = finished;
      }
      return last == null || last.join(limit);
    }
  }

  private final String name;
  private final List<Place> places = new ArrayList<>();
  private @Nullable Thread thread;
  private @Nullable Thread finished;
  private @Nullable Place running;

  LoopThread(String name) {
    this.name = name;
  }

  Place placeFor(Loop loop) {
    return new Place(loop);
  }

  private void run() {
    boolean more = true;
    while (more) {
      Place place = next();
      Optional<Duration> pause = Optional.empty();
      try {
        pause = place.loop.takeTurn();
      } catch (RuntimeException | Error e) {
        // Reporting a failure has failed, or finishing. That ends this loop, and no other.
        Thread.currentThread()
            .getUncaughtExceptionHandler()
            .uncaughtException(Thread.currentThread(), e);
      } finally {
        more = afterTurn(place, pause);
      }
    }
  }

  /** An interrupt between two turns is left for the next turn. */
  private synchronized Place next() {
    while (true) {
      long now = System.nanoTime();
      Place first = places.stream().min(Comparator.comparingLong(one -> one.dueNanos - now)).get();
      if (first.dueNanos - now <= 0 || Thread.currentThread().isInterrupted()) {
        first.woken = false;
        running = first;
        return first;
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, first.dueNanos - now);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Returns whether a loop is left. */
  private synchronized boolean afterTurn(Place place, Optional<Duration> pause) {
    running = null;
    if (pause.isPresent()) {
      if (Thread.interrupted()) {
        place.loop.interrupted();
        place.woken = true;
      }
      place.dueNanos = System.nanoTime() + (place.woken ? 0 : pause.get().toNanos());
      return true;
    }
    var _ = Thread.interrupted();
    places.remove(place);
    place.ended = true;
    if (places.isEmpty()) {
      finished = thread;
      thread = null;
    }
    notifyAll();
    return thread != null;
  }
}
