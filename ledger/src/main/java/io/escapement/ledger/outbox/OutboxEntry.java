package io.escapement.ledger.outbox;

import java.time.Instant;
import java.util.List;

/**
 * A row of the outbox: the events of one transaction.
 *
 * @param id assigned before the commit, so ids are not in commit order
 */
public record OutboxEntry(long id, Instant createdAt, String packed) {

  public List<OutboxEvent> events() {
    return OutboxRow.parse(packed);
  }

  /** Whether an event is an outcome; far cheaper than {@link #events}. */
  public boolean hasOutcome() {
    return OutboxRow.hasOutcome(packed);
  }
}
