package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.ClaimAnswer.Limited;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The dispatch limits that have refused a task, each with the time of the next try. Not
 * thread-safe.
 */
final class FullLimits {

  private final Map<String, Long> tenants = new HashMap<>();
  private final Map<String, Long> kinds = new HashMap<>();
  private final Map<String, Long> channels = new HashMap<>();
  private final List<Map<String, Long>> all = List.of(tenants, kinds, channels);

  void refused(Limited refusal, long sentNanos, long nowNanos) {
    // Subtract this claim's duration, because the next claim takes as long to reach the limit. Keep
    // at least half of the pause, even after a slow claim.
    long pause = refusal.retry().toNanos();
    long retryNanos = nowNanos + Math.max(pause - (nowNanos - sentNanos), pause / 2);
    switch (refusal.scope()) {
      case TENANT -> tenants.put(refusal.tenant(), retryNanos);
      case KIND -> kinds.put(refusal.route().kind(), retryNanos);
      case CHANNEL -> channels.put(refusal.route().channel(), retryNanos);
    }
  }

  /** An attempt has ended, so its limits may have room. */
  void ended(ClaimedTask attempt) {
    tenants.remove(attempt.tenant());
    kinds.remove(attempt.kind());
    channels.remove(attempt.channel());
  }

  /** Removes the limits whose retry time has passed. */
  void expire(long nowNanos) {
    all.forEach(limits -> limits.values().removeIf(retryNanos -> retryNanos - nowNanos <= 0));
  }

  long idleNanos(long nowNanos) {
    long idle = Long.MAX_VALUE;
    for (Map<String, Long> limits : all) {
      for (long retryNanos : limits.values()) {
        idle = Math.min(idle, retryNanos - nowNanos);
      }
    }
    return idle;
  }

  Set<String> tenants() {
    return tenants.keySet();
  }

  /** Returns a copy that has no room for the kinds and channels whose limits are full. */
  ClaimRoom restrict(ClaimRoom room) {
    return new ClaimRoom(
        room.tasks(),
        room.handlers(),
        without(room.kinds(), kinds.keySet()),
        without(room.channels(), channels.keySet()),
        room.external());
  }

  private static Map<String, Integer> without(Map<String, Integer> room, Set<String> full) {
    Map<String, Integer> left = new HashMap<>(room);
    full.forEach(name -> left.put(name, 0));
    return left;
  }
}
