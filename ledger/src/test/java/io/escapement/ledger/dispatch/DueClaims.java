package io.escapement.ledger.dispatch;

import io.escapement.ledger.Sql;
import java.util.Collection;
import java.util.List;

/** Calls {@code claim_due}, which the dispatcher does not use. */
public final class DueClaims {

  private DueClaims() {}

  /** Returns an answer for each task that the claim leased, ended or parked. */
  public static List<ClaimAnswer> claimDue(
      DispatchLedger ledger,
      String owner,
      String queue,
      Collection<Integer> slots,
      WorkFilter work,
      int limit) {
    return ledger
        .claims()
        .answers(
            ClaimCalls.ANSWERS + "escapement.claim_due(?, ?, ?, ?, ?, ?)",
            owner,
            queue,
            Sql.array("int4", slots),
            Sql.array("text", work.kinds()),
            limit,
            Sql.array("text", work.channels()));
  }
}
