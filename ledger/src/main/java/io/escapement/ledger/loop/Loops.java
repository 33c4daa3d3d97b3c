package io.escapement.ledger.loop;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/** Starts the loops of one part, and collects their failures for its health. Thread-safe. */
public final class Loops {

  /** A turn that waits a bounded time if there is nothing to do. */
  @FunctionalInterface
  public interface BlockingTurn {
    void run() throws InterruptedException;
  }

  private final LongSupplier nanoClock;
  private final Map<String, Loop> byName = new ConcurrentHashMap<>();
  private final Map<String, LoopThread> shared = new ConcurrentHashMap<>();
  private final UnaryOperator<Loop.Body> wrapper;

  public Loops(LongSupplier nanoClock) {
    this(nanoClock, UnaryOperator.identity());
  }

  private Loops(LongSupplier nanoClock, UnaryOperator<Loop.Body> wrapper) {
    this.nanoClock = nanoClock;
    this.wrapper = wrapper;
  }

  /**
   * Loops whose turns wait for each other, so that one connection serves them all. A turn that is
   * blocked delays the others only for its first {@code longestWait}.
   */
  public static Loops oneAtATime(LongSupplier nanoClock, Duration longestWait) {
    OneAtATime.Turn turn = new OneAtATime.Turn(nanoClock, longestWait);
    return new Loops(nanoClock, body -> new OneAtATime(body, turn));
  }

  /** The name is that of the thread, and must be unique in the part. */
  public Loop start(String name, Loop.Body body) {
    return startAfter(Duration.ZERO, name, body);
  }

  public Loop startAfter(Duration delay, String name, Loop.Body body) {
    return start(new LoopThread(name), delay, name, body);
  }

  /**
   * Starts a loop that takes turns with others on a thread with this name. So they also share a
   * connection. A turn must not wait for work, and may be late by the turns of the others.
   */
  public Loop startOn(String thread, Duration delay, String name, Loop.Body body) {
    return start(shared.computeIfAbsent(thread, LoopThread::new), delay, name, body);
  }

  private Loop start(LoopThread thread, Duration delay, String name, Loop.Body body) {
    Loop loop = new Loop(name, thread, wrapper.apply(body), nanoClock);
    byName.put(name, loop);
    loop.start(delay);
    return loop;
  }

  /** Starts a loop with a fixed pause between successful turns. */
  public Loop repeat(String name, Duration pause, BlockingTurn turn) {
    return start(
        name,
        () -> {
          turn.run();
          return pause;
        });
  }

  /** The current failures, by the names of their loops; a copy. */
  public SortedMap<String, String> failures() {
    SortedMap<String, String> failures = new TreeMap<>();
    byName.forEach((name, loop) -> loop.failure().ifPresent(one -> failures.put(name, one)));
    return failures;
  }

  /** The same as lines for a report. */
  public List<String> troubles() {
    return failures().entrySet().stream().map(one -> one.getKey() + ": " + one.getValue()).toList();
  }
}
