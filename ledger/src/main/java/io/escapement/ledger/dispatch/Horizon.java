package io.escapement.ledger.dispatch;

import java.time.Instant;
import java.util.List;

/**
 * The tasks that a dispatcher has to wake up for until some time.
 *
 * @param entries in the order of their times
 * @param completeUntil the entries are complete up to this time; it is earlier than requested if
 *     the limit has cut tasks off
 */
public record Horizon(List<Entry> entries, Instant completeUntil) {

  /**
   * A task to wake up for.
   *
   * @param wakeAt its due time or, if it is claimed, the end of its lease
   */
  public record Entry(long task, String tenant, int slot, Instant wakeAt, boolean claimed) {}
}
