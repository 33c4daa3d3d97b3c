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

  /** Whether the route's kind or channel has no room. */
  public boolean isLimited(Route route) {
    return kinds.getOrDefault(route.kind(), 1) <= 0
        || channels.getOrDefault(route.channel(), 1) <= 0;
  }

  public boolean allows(Route route) {
    return (handlers > 0 || external.contains(route.channel())) && !isLimited(route);
  }
}
