package io.escapement.ledger.dispatch;

import static java.util.stream.Collectors.toSet;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Claims as a dispatcher does. An instance passes its cursor from claim to claim. */
public final class DueClaims {

  private final DispatchLedger ledger;
  private final String name;
  private @Nullable String cursor;
  private boolean search = true;
  private int claims;

  /** For all work of the queue {@code default}. Its leases belong to name/1, name/2 and so on. */
  public DueClaims(DispatchLedger ledger, String name) {
    this.ledger = ledger;
    this.name = name;
  }

  /** Leases due tasks. It searches only if the last claim had room left. */
  public List<ClaimedTask> next(int limit) {
    List<ClaimedTask> leases = claim(limit, search, List.of());
    search = leases.size() < limit;
    return leases;
  }

  /** Leases a task after a hint; null if it can't be claimed. Don't mix it with {@link #next}. */
  public @Nullable ClaimedTask hinted(long task) {
    return claim(1, false, List.of(task)).stream().findFirst().orElse(null);
  }

  private List<ClaimedTask> claim(int limit, boolean searches, List<Long> hinted) {
    WorkFilter work = WorkFilter.ANY;
    String owner = name + "/" + ++claims;
    NextClaim next =
        new NextClaim(
            "default", work, room(work, limit), cursor, searches, hinted, Map.of(), List.of());
    NextClaim.Result result = ledger.claims().claimNext(owner, name, next);
    cursor = result.progress().cursor();
    List<ClaimedTask> leases = new ArrayList<>();
    for (ClaimAnswer answer : result.answers()) {
      if (answer instanceof ClaimAnswer.Suspect && leases.size() < limit) {
        List<Long> suspect = List.of(answer.task());
        answer = ledger.claims().claim(owner, work, suspect, Integer.MAX_VALUE, name).getFirst();
      }
      if (answer instanceof ClaimAnswer.Claimed claimed) {
        leases.add(claimed.lease());
      }
    }
    return leases;
  }

  /**
   * A dispatcher's first claim. Returns an answer for each task that it leased, ended or parked.
   */
  public static List<ClaimAnswer> claimDue(
      DispatchLedger ledger, String owner, String queue, WorkFilter work, int limit) {
    NextClaim next =
        new NextClaim(queue, work, room(work, limit), null, true, List.of(), Map.of(), List.of());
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
