package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.ClaimAnswer.Limited.Scope;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.NextClaim.Backlog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Where the last claim has left due tasks, and so when to claim again. Not thread-safe. */
final class KnownBacklog {

  private record Lane(Backlog backlog, long readyNanos) {}

  /** A changed limit is noticed within this time. */
  private static final long LONGEST_WAIT_NANOS = Duration.ofSeconds(1).toNanos();

  private final List<Lane> lanes = new ArrayList<>();
  private Set<String> ended = new HashSet<>();

  void replace(List<Backlog> backlog, long sentNanos, long nowNanos) {
    lanes.clear();
    for (Backlog one : backlog) {
      // Subtract this claim's duration, because the next claim takes as long to reach the limit.
      // Keep at least half of the wait, even after a slow claim.
      long wait = Math.min(one.delay().toNanos(), LONGEST_WAIT_NANOS);
      lanes.add(new Lane(one, nowNanos + Math.max(wait - (nowNanos - sentNanos), wait / 2)));
    }
  }

  int size() {
    return lanes.size();
  }

  /** How many lanes wait for a limit of the ledger or of this process. */
  int limited(ClaimRoom room) {
    return (int)
        lanes.stream()
            .filter(lane -> lane.backlog.limit() != null || room.isLimited(lane.backlog.route()))
            .count();
  }

  boolean isReady(ClaimRoom room, long nowNanos) {
    return lanes.stream()
        .anyMatch(lane -> lane.readyNanos - nowNanos <= 0 && room.allows(lane.backlog.route()));
  }

  /** The time until the next lane's wait ends. A lane that is ready waits for room instead. */
  long idleNanos(long checkedNanos, long nowNanos) {
    return lanes.stream()
        .filter(lane -> lane.readyNanos - checkedNanos > 0)
        .mapToLong(lane -> lane.readyNanos - nowNanos)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** An attempt has ended, so its limits may have room. */
  void ended(ClaimedTask attempt, long nowNanos) {
    lanes.replaceAll(
        lane -> frees(attempt, lane.backlog) ? new Lane(lane.backlog, nowNanos) : lane);
    if (lanes.stream().anyMatch(lane -> lane.backlog.tenant() == null)) {
      ended.add(attempt.tenant());
    }
  }

  private static boolean frees(ClaimedTask attempt, Backlog backlog) {
    Scope limit = backlog.limit();
    return limit != null
        && switch (limit) {
          case TENANT -> backlog.tenant() == null || backlog.tenant().equals(attempt.tenant());
          case KIND -> backlog.route().kind().equals(attempt.kind());
          case CHANNEL -> backlog.route().channel().equals(attempt.channel());
        };
  }

  /** The tenants whose tasks have ended since the last call, while the ledger stored lanes. */
  Set<String> takeEnded() {
    Set<String> taken = ended;
    ended = new HashSet<>();
    return taken;
  }
}
