package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.ClaimAnswer.Limited;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The limits over all dispatchers that have refused a task, each with the time to ask it again. Not
 * thread-safe.
 */
final class FullLimits {

  private final Map<String, Long> tenants = new HashMap<>();
  private final Map<String, Long> kinds = new HashMap<>();
  private final Map<String, Long> channels = new HashMap<>();
  private final List<Map<String, Long>> all = List.of(tenants, kinds, channels);

  void refused(Limited refusal, long sentNanos, long nowNanos) {
    // The next claim takes as long to reach the limit as this one. A slow one still leaves a pause.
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

  /** Forgets the limits whose time has come. */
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

  /** Takes away the room of the kinds and channels. */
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
