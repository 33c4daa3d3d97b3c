package io.escapement.ledger.dispatch;

import io.escapement.ledger.TaskState;
import java.time.Duration;
import java.time.Instant;

/** The ledger's answer about one task that was to be claimed. */
public sealed interface ClaimAnswer {

  long task();

  /** The worker has the lease. */
  record Claimed(ClaimedTask lease) implements ClaimAnswer {
    @Override
    public long task() {
      return lease.task();
    }
  }

  /** Not due yet, by the database's clock. */
  record NotDue(long task, Instant dueAt, String tenant, int slot) implements ClaimAnswer {}

  /** Its queue, kind, channel or tenant is paused. */
  record Paused(long task) implements ClaimAnswer {}

  /**
   * A due task that was not claimed, because a limit over all dispatchers has no room.
   *
   * @param retry when to ask again
   */
  record Limited(long task, String tenant, Route route, Instant dueAt, Scope scope, Duration retry)
      implements ClaimAnswer {

    /** Whose limit it is. */
    public enum Scope {
      TENANT,
      KIND,
      CHANNEL
    }
  }

  /**
   * The claim itself ended or parked the task: it had expired, the recipient has switched the
   * channel off, or the provider may have forgotten the idempotency key.
   */
  record NotRun(long task, TaskState state) implements ClaimAnswer {}

  /**
   * A due task that was not claimed, because it may have killed its process.
   *
   * @param lostLeases how many of its leases in a row have expired without a report
   * @param lastChance whether it would be given up or parked after losing one more
   */
  record Suspect(long task, Route route, int lostLeases, boolean lastChance)
      implements ClaimAnswer {}

  /** Locked, claimed, parked, quarantined, ended, of another kind or channel, or not granted. */
  record NotClaimable(long task) implements ClaimAnswer {}

  /**
   * There is no such task, or not yet: PostgreSQL streams a commit shortly before other
   * transactions see it.
   */
  record NotVisible(long task) implements ClaimAnswer {}
}
