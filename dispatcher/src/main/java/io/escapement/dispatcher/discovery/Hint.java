package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.Horizon;
import java.time.Instant;

/**
 * Says when to ask the ledger for a tenant's tasks.
 *
 * @param checks how many times to ask again while the task is not visible. PostgreSQL streams a
 *     commit shortly before other transactions see it
 */
record Hint(long task, String tenant, int slot, Instant dueAt, int checks) {

  /** The checks for a hint from Kafka. Their pauses double from 1 ms, and total about 250 ms. */
  static final int STREAMED = 8;

  /** A special task id: the hint's time is the end of a lease. */
  static final long LEASE = -1;

  /** A special task id: the hint is for any task of the tenant. */
  static final long ANY = -2;

  /** Wake-ups name no tenant, because any login can read them. */
  static final String UNKNOWN_TENANT = "";

  /** A hint for a task whose transaction has ended, so that no further checks are needed. */
  Hint(long task, String tenant, int slot, Instant dueAt) {
    this(task, tenant, slot, dueAt, 0);
  }

  Hint(Horizon.Entry entry) {
    this(entry.claimed() ? LEASE : entry.task(), entry.tenant(), entry.slot(), entry.wakeAt());
  }
}
