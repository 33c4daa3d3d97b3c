package io.escapement.ledger.dispatch;

import static java.util.stream.Collectors.toSet;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** Claims as a dispatcher does that has just started. */
public final class DueClaims {

  private DueClaims() {}

  /** Returns an answer for each task that the claim leased, ended or parked. */
  public static List<ClaimAnswer> claimDue(
      DispatchLedger ledger, String owner, String queue, WorkFilter work, int limit) {
    NextClaim next =
        new NextClaim(
            queue, work, room(work, limit), null, true, List.of(), Map.of(), List.of());
    return ledger.claims().claimNext(owner, owner, next).answers().stream()
        .filter(one -> one instanceof ClaimAnswer.Claimed || one instanceof ClaimAnswer.NotRun)
        .toList();
  }

  /** Only the channel {@code local} counts as transactional. */
  public static ClaimRoom room(WorkFilter work, int tasks) {
    Set<String> external =
        work.channels() == null
            ? Set.of()
            : work.channels().stream().filter(name -> !name.equals("local")).collect(toSet());
    return new ClaimRoom(tasks, tasks, Map.of(), Map.of(), external);
  }
}
