package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.ClaimedTask;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/** The hints that are due and that no claim has been given yet, by tenant. Not thread-safe. */
final class DueHints {

  /**
   * The hints for one claim.
   *
   * @param tenants those with more tasks than {@code hints} names, each with its earliest due time
   */
  record Batch(List<Hint> hints, Map<String, Instant> tenants) {}

  private static final class Tenant {
    final List<Hint> latest = new ArrayList<>();
    Instant since = Instant.MAX;
    boolean hasMore;
  }

  private static final int FEW_TENANTS = 8;
  private static final int HINTS_PER_TENANT = 8;
  private static final int HINTS_WITHOUT_TENANT = 128;
  private static final int REMEMBERED_CLAIMS = 4_096;

  private final int limit;
  private final SequencedMap<String, Tenant> tenants = new LinkedHashMap<>();
  private final SequencedMap<Long, Instant> claimed = new LinkedHashMap<>();

  /** It holds the hints of at most {@code limit} tenants. */
  DueHints(int limit) {
    this.limit = limit;
  }

  int size() {
    return tenants.size();
  }

  /** Whether a claim of all of them is small, and needs no search. */
  boolean areFew() {
    return tenants.size() <= FEW_TENANTS && tenants.values().stream().noneMatch(one -> one.hasMore);
  }

  void claimed(ClaimedTask task) {
    claimed.put(task.task(), task.dueAt());
    if (claimed.size() > REMEMBERED_CLAIMS) {
      claimed.pollFirstEntry();
    }
  }

  /**
   * Whether it is the late hint of a task that was claimed here. Its due time must match, so a task
   * that is due again, or another one that gets its id after a failover, is not missed.
   */
  boolean isLate(Hint hint) {
    return hint.dueAt().equals(claimed.get(hint.task()));
  }

  /** Returns false if the hint does not fit. */
  boolean add(Hint hint) {
    if (tenants.size() >= limit && !tenants.containsKey(hint.tenant())) {
      return false;
    }
    Tenant tenant = tenants.computeIfAbsent(hint.tenant(), name -> new Tenant());
    tenant.since = hint.dueAt().isBefore(tenant.since) ? hint.dueAt() : tenant.since;
    if (hint.task() == Hint.ANY) {
      tenant.hasMore = true;
      return true;
    } else if (tenant.latest.size()
        == (hint.tenant().equals(Hint.UNKNOWN_TENANT) ? HINTS_WITHOUT_TENANT : HINTS_PER_TENANT)) {
      // Commits become visible roughly in commit order, so keep the latest hints.
      tenant.latest.removeFirst();
      tenant.hasMore = true;
    }
    tenant.latest.add(hint);
    return true;
  }

  /** Removes the hints of the tenants that have waited longest. */
  Batch take(int mostTenants) {
    Batch batch = new Batch(new ArrayList<>(), new HashMap<>());
    for (int i = 0; i < mostTenants && !tenants.isEmpty(); i++) {
      Map.Entry<String, Tenant> first = tenants.pollFirstEntry();
      batch.hints().addAll(first.getValue().latest);
      if (first.getValue().hasMore) {
        batch.tenants().put(first.getKey(), first.getValue().since);
      }
    }
    return batch;
  }
}
