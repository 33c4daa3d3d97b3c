package io.escapement.dispatcher.discovery;

import io.escapement.dispatcher.discovery.TaskFinder.Wanted;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Finds tasks that are overdue in the slots of other dispatchers. Their owner may be dead, which
 * the consumer group notices late, or busy, or another service that has no handler for them. Hints
 * for these slots go to the owner, so the ledger is polled: once a second, and four times a second
 * while the queue is shared with another service. Costs nothing if this process owns all slots. Not
 * thread-safe.
 */
final class Takeover {

  /** How long a due task is left to the owner of its slot, and how often the ledger is asked. */
  private record Pace(long overdueNanos, long intervalNanos) {}

  private static final Pace AMONG_EQUALS =
      new Pace(TimeUnit.SECONDS.toNanos(2), TimeUnit.SECONDS.toNanos(1));
  private static final Pace AMONG_SERVICES =
      new Pace(TimeUnit.MILLISECONDS.toNanos(100), TimeUnit.MILLISECONDS.toNanos(250));

  /** A pause is at least this many times as long as the read before it. */
  private static final int PAUSE_PER_READ = 4;

  /** How many claims one read may fill while this process has little else to do. */
  private static final int CLAIMS_PER_READ = 4;

  private final String queue;
  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final int claimBatch;
  private final SlotReader reader;

  private List<Integer> slots = List.of();
  private Pace pace = AMONG_EQUALS;
  private long nextNanos;

  /** The last read found new tasks, and left more behind. */
  private boolean backlog;

  /** Otherwise another read would find the same tasks again, for example locked ones. */
  private boolean claimedSinceRead;

  Takeover(String queue, DispatchLedger ledger, LongSupplier nanoClock, int claimBatch) {
    this.queue = queue;
    this.ledger = ledger;
    this.nanoClock = nanoClock;
    this.claimBatch = claimBatch;
    this.reader = new SlotReader(queue, ledger);
    setOwned(Set.of());
  }

  void setOwned(Set<Integer> owned) {
    slots =
        IntStream.range(0, SlotReader.SLOTS).filter(slot -> !owned.contains(slot)).boxed().toList();
    reload();
  }

  /** The slots of others. */
  List<Integer> slots() {
    return slots;
  }

  /** How long a due task is left to the owner of its slot. */
  long overdueNanos() {
    return pace.overdueNanos();
  }

  boolean hasSlots() {
    return !slots.isEmpty();
  }

  /** Reads in the next turn, from the oldest task on. */
  void reload() {
    reader.rewind();
    nextNanos = nanoClock.getAsLong();
  }

  /** Finds out who else serves the queue. The next read begins with the oldest task. */
  void sweep(Wanted wanted) {
    if (hasSlots()) {
      pace = ledger.discovery().sharesQueue(queue, wanted.work()) ? AMONG_SERVICES : AMONG_EQUALS;
      reader.rewind();
    }
  }

  /** A task in the slot of another dispatcher was claimed. */
  void claimed() {
    claimedSinceRead = true;
  }

  /** The time until the next read. */
  long idleNanos() {
    return hasSlots() ? nextNanos - nanoClock.getAsLong() : Long.MAX_VALUE;
  }

  /**
   * Reads overdue tasks if it is time to.
   *
   * @param ready how many due tasks wait to be claimed
   * @param room how many more tasks may be known
   * @param take receives each task, and says whether it is new here
   */
  void runOnce(
      Wanted wanted, long databaseNanos, int ready, int room, Predicate<Horizon.Entry> take) {
    boolean busy = ready >= claimBatch;
    if (idleNanos() > 0 && (busy || !backlog || !claimedSinceRead || !hasSlots())) {
      return;
    }
    long start = nanoClock.getAsLong();
    nextNanos = start + pace.intervalNanos();
    backlog = false;
    claimedSinceRead = false;
    if (room <= 0) {
      return;
    }
    Horizon overdue =
        reader.read(
            slots,
            wanted,
            LedgerClock.instant(databaseNanos - pace.overdueNanos()),
            Math.min(room, busy ? claimBatch : CLAIMS_PER_READ * claimBatch));
    for (Horizon.Entry entry : overdue.entries()) {
      if (!entry.claimed() && take.test(entry)) {
        backlog = reader.isTruncated();
      }
    }
    long end = nanoClock.getAsLong();
    nextNanos = end + Math.max(pace.intervalNanos(), PAUSE_PER_READ * (end - start));
  }
}
