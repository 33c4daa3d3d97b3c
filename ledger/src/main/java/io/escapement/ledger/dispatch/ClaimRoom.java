package io.escapement.ledger.dispatch;

import java.util.Map;
import java.util.Set;

/**
 * The most tasks that a claim may take: in all, for handlers, and of some kinds and channels.
 *
 * @param external the channels whose tasks need no handler
 */
public record ClaimRoom(
    int tasks,
    int handlers,
    Map<String, Integer> kinds,
    Map<String, Integer> channels,
    Set<String> external) {

  /** Whether the lane's kind or channel has no room. */
  public boolean isLimited(Lane lane) {
    return kinds.getOrDefault(lane.kind(), 1) <= 0 || channels.getOrDefault(lane.channel(), 1) <= 0;
  }

  public boolean allows(Lane lane) {
    return (handlers > 0 || external.contains(lane.channel())) && !isLimited(lane);
  }
}
