package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.LaneCursor;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.Route;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The cursors of the lanes that may have due tasks. A claim sends some cursors, and the ledger
 * returns those whose lanes have more tasks. If one claim can't send all cursors, tenants take
 * turns by their weights. Tenants with a new hint get up to half of each turn. Not thread-safe.
 */
final class DueLanes {

  /**
   * The input of one claim.
   *
   * @param cursors the cursors that the claim's answer replaces
   * @param sent the cursors to send: all except those that {@code hints} covers completely
   * @param anySlot the tenants whose tasks may also be claimed from other dispatchers' slots
   * @param partial whether other cursors have to wait for a later claim
   */
  record Turn(
      List<LaneCursor> cursors,
      List<LaneCursor> sent,
      List<Hint> hints,
      List<String> anySlot,
      boolean partial) {

    Turn(boolean partial) {
      this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), partial);
    }
  }

  private static final class Tenant {
    /**
     * The cursors by route. The null key holds the cursor that hints set, which covers all routes.
     */
    final Map<@Nullable Route, Instant> cursors = new HashMap<>();

    /** The latest hints. {@code moreHints} is true if this list is incomplete. */
    final List<Hint> hints = new ArrayList<>();

    boolean moreHints;
    boolean anySlot;
    int weight = 1;

    /** Tasks claimed in partial turns since the tenant was moved to the end of the order. */
    int served;
  }

  /** A claim gets this many cursors at least, and one for every few tasks that it may take. */
  private static final int MIN_CURSORS = 32;

  private static final int TASKS_PER_CURSOR = 4;

  /** From this size on, a claim that can't take all cursors is filled with the oldest tasks. */
  private static final int LARGE_CLAIM = 128;

  /** Hints kept for each tenant. If a tenant has more, the ledger searches all its lanes. */
  private static final int MAX_HINTS = 8;

  private final int limit;

  /** In the order of their turns. */
  private final SequencedMap<String, Tenant> tenants = new LinkedHashMap<>();

  /** The tenants that were not served since their last hint. */
  private final Set<String> hinted = new LinkedHashSet<>();

  /**
   * For each route, the due time of the oldest tasks of any tenant. This is only an optimization.
   */
  private final Map<Route, Instant> oldest = new HashMap<>();

  /**
   * The routes for which the ledger has declined a cursor of {@link #oldest} since the last search.
   */
  private final Set<Route> declined = new HashSet<>();

  private final Map<Route, Integer> countByRoute = new HashMap<>();
  private int size;
  private boolean overflowed;
  private boolean claimedSinceRefill;

  /**
   * Above {@code limit} cursors, new cursors for a single lane are dropped. Above twice the limit,
   * all new cursors are dropped.
   */
  DueLanes(int limit) {
    this.limit = limit;
  }

  int size() {
    return size;
  }

  boolean has(String name, Route route) {
    Tenant tenant = tenants.get(name);
    return tenant != null && tenant.cursors.containsKey(route);
  }

  /** How many of the cursors wait for a limit. */
  int limited(ClaimRoom room, Set<String> fullTenants) {
    return waiting(room::isLimited, fullTenants);
  }

  private int waiting(Predicate<Route> waits, Set<String> fullTenants) {
    int count = 0;
    for (Map.Entry<Route, Integer> route : countByRoute.entrySet()) {
      count += waits.test(route.getKey()) ? route.getValue() : 0;
    }
    for (String name : fullTenants) {
      Tenant tenant = tenants.get(name);
      if (tenant != null) {
        for (Route route : tenant.cursors.keySet()) {
          count += route == null || !waits.test(route) ? 1 : 0;
        }
      }
    }
    return count;
  }

  /** Returns true once when claims have made room for cursors that were dropped. */
  boolean needsRefill() {
    boolean refill = overflowed && claimedSinceRefill && size <= limit / 2;
    if (refill) {
      overflowed = false;
      claimedSinceRefill = false;
    }
    return refill;
  }

  void add(Hint hint, boolean anySlot) {
    Tenant tenant = add(new LaneCursor(hint.tenant(), null, hint.dueAt()), anySlot);
    if (tenant == null) {
      return;
    }
    hinted.add(hint.tenant());
    if (hint.task() == Hint.ANY) {
      tenant.moreHints = true;
      return;
    } else if (tenant.hints.size() == MAX_HINTS) {
      // Commits become visible roughly in commit order, so keep the latest hints.
      tenant.hints.removeFirst();
      tenant.moreHints = true;
    }
    tenant.hints.add(hint);
  }

  /** Adds lanes that a search of all slots has found. */
  void addAll(List<LaneCursor> found) {
    for (LaneCursor cursor : found) {
      add(cursor, true);
      oldest.merge(Objects.requireNonNull(cursor.route()), cursor.since(), DueLanes::earlier);
      declined.clear();
    }
  }

  private static Instant earlier(Instant one, Instant other) {
    return other.isBefore(one) ? other : one;
  }

  private @Nullable Tenant add(LaneCursor cursor, boolean anySlot) {
    Route route = cursor.route();
    Tenant tenant = tenants.get(cursor.tenant());
    if (tenant == null || !tenant.cursors.containsKey(route)) {
      if (size >= (route == null ? 2L * limit : limit)) {
        overflowed = true;
        return null;
      }
      tenant = tenants.computeIfAbsent(cursor.tenant(), name -> new Tenant());
      count(route, 1);
    }
    tenant.cursors.merge(route, cursor.since(), DueLanes::earlier);
    tenant.anySlot |= anySlot;
    return tenant;
  }

  private void count(@Nullable Route route, int change) {
    size += change;
    if (route != null) {
      countByRoute.merge(route, change, (old, more) -> old + more == 0 ? null : old + more);
    }
  }

  /** Returns the next cursors that have room. They stay until {@link #answered}. */
  Turn next(ClaimRoom room, Set<String> fullTenants) {
    int most = Math.max(MIN_CURSORS, room.tasks() / TASKS_PER_CURSOR);
    Turn turn = next(room, fullTenants, most);
    if (!turn.partial() || room.tasks() < LARGE_CLAIM) {
      return turn;
    }
    List<LaneCursor> wholeRoutes = new ArrayList<>();
    oldest.forEach(
        (route, since) -> {
          if (room.allows(route) && !declined.contains(route)) {
            wholeRoutes.add(new LaneCursor(LaneCursor.ALL_TENANTS, route, since));
          }
        });
    if (!wholeRoutes.isEmpty()) {
      turn = next(room, fullTenants, MIN_CURSORS);
      turn.cursors().addAll(wholeRoutes);
      turn.sent().addAll(wholeRoutes);
    }
    return turn;
  }

  private Turn next(ClaimRoom room, Set<String> fullTenants, int most) {
    Map<String, List<LaneCursor>> chosen = new LinkedHashMap<>();
    int open = size - waiting(route -> !room.allows(route), fullTenants);
    int count = choose(hinted, room, fullTenants, Math.min(open, most / 2), chosen);
    int rest = Math.min(open - count, Math.max(most / 2, most - count));
    count += choose(tenants.keySet(), room, fullTenants, rest, chosen);
    Turn turn = new Turn(count < open);
    chosen.forEach(
        (name, cursors) -> {
          Tenant tenant = Objects.requireNonNull(tenants.get(name));
          turn.cursors().addAll(cursors);
          cursors.stream()
              .filter(one -> one.route() != null || tenant.moreHints)
              .forEach(turn.sent()::add);
          turn.hints().addAll(tenant.hints);
          if (tenant.anySlot) {
            turn.anySlot().add(name);
          }
        });
    return turn;
  }

  /**
   * Adds tenants to {@code chosen} until there are enough cursors, and returns the number of
   * cursors added. All lanes of a tenant are chosen together, so that a hinted task does not
   * overtake older ones.
   */
  private int choose(
      Set<String> line,
      ClaimRoom room,
      Set<String> fullTenants,
      int enough,
      Map<String, List<LaneCursor>> chosen) {
    int count = 0;
    for (Iterator<String> names = line.iterator(); names.hasNext() && count < enough; ) {
      String name = names.next();
      if (fullTenants.contains(name) || chosen.containsKey(name)) {
        continue;
      }
      for (var cursor : Objects.requireNonNull(tenants.get(name)).cursors.entrySet()) {
        Route route = cursor.getKey();
        if (route == null || room.allows(route)) {
          chosen
              .computeIfAbsent(name, n -> new ArrayList<>())
              .add(new LaneCursor(name, route, cursor.getValue()));
          count++;
        }
      }
    }
    return count;
  }

  /**
   * Replaces the cursors of a turn by those that the ledger has returned.
   *
   * @param collided whether another dispatcher may have gone for the same tasks
   */
  void answered(Turn turn, NextClaim.Result result, boolean collided) {
    Map<String, Tenant> asked = new LinkedHashMap<>();
    for (LaneCursor cursor : turn.cursors()) {
      Tenant tenant = tenants.get(cursor.tenant());
      if (tenant == null) {
        oldest.remove(cursor.route());
        continue;
      }
      tenant.cursors.remove(cursor.route());
      count(cursor.route(), -1);
      tenant.hints.clear();
      tenant.moreHints = false;
      tenant.anySlot &= !collided;
      asked.put(cursor.tenant(), tenant);
    }
    result.more().forEach(this::add);
    for (ClaimAnswer answer : result.answers()) {
      if (answer instanceof ClaimAnswer.Limited refusal) {
        add(new LaneCursor(refusal.tenant(), refusal.route(), refusal.dueAt()), false);
      } else if (answer instanceof ClaimAnswer.Claimed claimed) {
        claimedSinceRefill = true;
        Tenant tenant = asked.get(claimed.lease().tenant());
        if (tenant != null) {
          hinted.remove(claimed.lease().tenant());
          tenant.served += turn.partial() ? 1 : 0;
        }
      }
    }
    asked.forEach(
        (name, tenant) -> {
          if (tenant.cursors.isEmpty()) {
            tenants.remove(name);
            hinted.remove(name);
          } else if (tenant.served >= tenant.weight) {
            tenant.served = 0;
            tenants.putLast(name, tenant);
          } else if (!turn.partial()) {
            // At the front, so that the next turn need not skip all tenants that wait for limits.
            tenants.putFirst(name, tenant);
            hinted.remove(name);
          }
        });
    if (size == 0) {
      oldest.clear();
    }
  }

  private void add(NextClaim.More more) {
    LaneCursor cursor = more.cursor();
    if (cursor.tenant().equals(LaneCursor.ALL_TENANTS)) {
      Route route = Objects.requireNonNull(cursor.route());
      oldest.put(route, cursor.since());
      if (more.weight() == 0) {
        declined.add(route);
      }
    } else {
      Tenant tenant = add(cursor, false);
      if (tenant != null) {
        tenant.weight = more.weight();
      }
    }
  }
}
