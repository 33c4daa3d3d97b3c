package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.config.Key;

/**
 * A large backlog that waits behind a limit or a key, for only one side of a comparison. It is
 * written and deleted directly, which is fast enough to alternate. Not thread-safe.
 */
final class HeldBacklog {

  private final BenchInstance instance;
  private final String kind;
  private final Runnable load;
  private boolean present;

  HeldBacklog(BenchInstance instance, String kind, Runnable load) {
    this.instance = instance;
    this.kind = kind;
    this.load = load;
  }

  /** Deletes the waiting tasks of a kind, and fails if there are none. */
  static void remove(BenchInstance instance, String kind) {
    if (instance.database().removeWaiting(kind) == 0) {
      throw new CommandFailure("the backlog of " + kind + " ended before the measurement");
    }
  }

  /** Creates or deletes the backlog if necessary, and vacuums. */
  void prepareRound(boolean withBacklog) {
    long noticed = System.nanoTime();
    if (withBacklog != present) {
      if (withBacklog) {
        load.run();
      } else {
        remove(instance, kind);
      }
      present = withBacklog;
      // There are no hints: dispatchers notice the change with their next sweep.
      noticed = System.nanoTime() + instance.config().time(Key.DISPATCHER_SWEEP).toNanos();
    }
    instance.database().vacuum();
    long end = noticed;
    instance.await("a sweep", () -> System.nanoTime() - end > 0);
  }
}
