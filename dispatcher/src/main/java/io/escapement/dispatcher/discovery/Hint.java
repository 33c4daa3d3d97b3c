package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.Horizon;
import java.time.Instant;

/**
 * Says when to ask the ledger for a tenant's tasks.
 *
 * @param checks how often to ask again while the task does not exist. PostgreSQL streams a commit
 *     shortly before other transactions see it
 */
record Hint(long task, String tenant, int slot, Instant dueAt, int checks) {

  /** With pauses that double from a millisecond, together a quarter of a second. */
  static final int STREAMED = 8;

  /** In place of a task: the time is the end of a lease. */
  static final long LEASE = -1;

  /** In place of a task: any of the tenant's. */
  static final long ANY = -2;

  /** Of a task whose transaction has ended. */
  Hint(long task, String tenant, int slot, Instant dueAt) {
    this(task, tenant, slot, dueAt, 0);
  }

  Hint(Horizon.Entry entry) {
    this(entry.claimed() ? LEASE : entry.task(), entry.tenant(), entry.slot(), entry.wakeAt());
  }
}
