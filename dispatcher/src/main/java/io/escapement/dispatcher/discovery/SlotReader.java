package io.escapement.dispatcher.discovery;

import io.escapement.dispatcher.discovery.TaskFinder.Wanted;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tasks of some slots again and again, and carries over what makes the next read cheap
 * and fair: the time before which nothing waits, whether there is a backlog, and which tenant is
 * next. Not thread-safe.
 */
final class SlotReader {

  static final int SLOTS = 256;

  /**
   * How long a transaction that adds tasks should take. If a longer one's hints are lost, its tasks
   * may have to wait for {@link #lookBack}.
   */
  private static final Duration LONGEST_TRANSACTION = Duration.ofSeconds(15);

  /** How often each slot is searched for tasks that the reads pass over. */
  private static final Duration LOOK_BACK = Duration.ofMinutes(10);

  private final String queue;
  private final DispatchLedger ledger;

  /** No task or lease of the slots waits before this time, as of the last complete read. */
  private OffsetDateTime emptyUntil = OffsetDateTime.MIN;

  /** The last read was cut short, so the next one is divided among kinds and tenants. */
  private boolean truncated;

  private String afterTenant = "";

  /** That of the last read; null before the first. */
  private @Nullable String database;

  /** Where the next {@link #lookBack} begins. */
  private int lookBackSlot;

  SlotReader(String queue, DispatchLedger ledger) {
    this.queue = queue;
    this.ledger = ledger;
  }

  OffsetDateTime emptyUntil() {
    return emptyUntil;
  }

  boolean isTruncated() {
    return truncated;
  }

  /** The next read begins with the oldest task. */
  void rewind() {
    emptyUntil = OffsetDateTime.MIN;
  }

  /** Tasks were left out, by the ledger or because the caller had no room for them. */
  void markTruncated() {
    truncated = true;
    rewind();
  }

  /** Reads at most {@code limit} tasks that are due until a time. */
  Horizon read(Collection<Integer> slots, Wanted wanted, Instant until, int limit) {
    Horizon horizon =
        ledger
            .discovery()
            .horizon(
                queue,
                slots,
                wanted.work(),
                until,
                limit,
                truncated,
                wanted.excludedKinds(),
                wanted.limited(),
                emptyUntil,
                afterTenant);
    afterTenant = horizon.nextAfter();
    truncated = horizon.completeUntil().isBefore(until);
    OffsetDateTime empty = emptyUntil(horizon);
    // Earlier than before: the database's clock went back, and tasks may be due before this read.
    boolean unsure = truncated || horizon.skipped() || empty.isBefore(emptyUntil);
    // A failover or a restore can bring back tasks and leases of any age.
    unsure |= database != null && !database.equals(horizon.database());
    database = horizon.database();
    emptyUntil = unsure ? OffsetDateTime.MIN : empty;
    return horizon;
  }

  /** Transactions that are still open may add tasks that are due now. */
  private static OffsetDateTime emptyUntil(Horizon all) {
    Instant earliest = all.readAt().minus(LONGEST_TRANSACTION);
    for (Horizon.Entry entry : all.entries()) {
      earliest = entry.wakeAt().isBefore(earliest) ? entry.wakeAt() : earliest;
    }
    return earliest.atOffset(ZoneOffset.UTC);
  }

  /**
   * Searches a few slots for what is due or ended before {@link #emptyUntil}, against expectation.
   * All at once would take long while an old transaction keeps ended tasks in the index.
   *
   * @param interval between two calls
   * @return whether there is something, which the next read finds
   */
  boolean lookBack(Set<Integer> slots, Wanted wanted, Duration interval) {
    if (emptyUntil.equals(OffsetDateTime.MIN)) {
      return false;
    }
    int count = (int) Math.min(SLOTS, SLOTS * interval.toMillis() / LOOK_BACK.toMillis() + 1);
    List<Integer> some =
        IntStream.range(lookBackSlot, lookBackSlot + count)
            .map(slot -> slot % SLOTS)
            .filter(slots::contains)
            .boxed()
            .toList();
    lookBackSlot = (lookBackSlot + count) % SLOTS;
    if (some.isEmpty()
        || ledger
            .discovery()
            .horizon(
                queue,
                some,
                wanted.work(),
                emptyUntil.toInstant(),
                1,
                false,
                wanted.excludedKinds(),
                wanted.limited(),
                OffsetDateTime.MIN,
                "")
            .entries()
            .isEmpty()) {
      return false;
    }
    rewind();
    return true;
  }
}
