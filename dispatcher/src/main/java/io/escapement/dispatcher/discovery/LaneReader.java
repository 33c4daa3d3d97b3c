package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LaneTasks;
import io.escapement.ledger.dispatch.TenantLane;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * Reads the next due tasks of one lane that the {@link TaskFinder} leaves out, without the rest of
 * its backlog. Costs a statement for this process's slots and one for the others. Confined to the
 * driver's thread.
 */
public final class LaneReader {

  /** Those of other slots come first, and {@code more} says whether any were left out. */
  public record Page(List<Horizon.Entry> tasks, boolean more) {}

  private final String queue;
  private final DispatchLedger ledger;
  private final TaskFinder finder;
  private final TenantLane lane;

  private String afterOwn = "";
  private String afterOthers = "";

  LaneReader(String queue, DispatchLedger ledger, TaskFinder finder, TenantLane lane) {
    this.queue = queue;
    this.ledger = ledger;
    this.finder = finder;
    this.lane = lane;
  }

  /**
   * Reads at most {@code limit} tasks of this process's slots, and some that are overdue in others.
   * While it has a backlog, only those count as overdue that are older: otherwise all dispatchers
   * would go for the same tasks.
   *
   * @param limited lanes of single tenants to leave out
   */
  public Page read(Set<TenantLane> limited, int limit) {
    Instant until = LedgerClock.instant(finder.cache().databaseNanos());
    LaneTasks own = read(finder.ownSlots(), limited, until, limit, afterOwn);
    afterOwn = own.nextAfter();
    if (own.more()) {
      until =
          own.entries().stream().map(Horizon.Entry::wakeAt).min(Instant::compareTo).orElse(until);
    }
    Takeover takeover = finder.takeover();
    LaneTasks others =
        read(
            takeover.slots(),
            limited,
            until.minusNanos(takeover.overdueNanos()),
            Math.max(Math.ceilDiv(limit, 4), limit - own.entries().size()),
            afterOthers);
    afterOthers = others.nextAfter();
    List<Horizon.Entry> tasks = new ArrayList<>(others.entries());
    tasks.addAll(own.entries());
    return new Page(tasks, own.more() || others.more());
  }

  private LaneTasks read(
      Collection<Integer> slots, Set<TenantLane> limited, Instant until, int limit, String after) {
    return slots.isEmpty()
        ? new LaneTasks(List.of(), false, after)
        : ledger.discovery().laneTasks(queue, slots, lane, limited, until, limit, after);
  }
}
