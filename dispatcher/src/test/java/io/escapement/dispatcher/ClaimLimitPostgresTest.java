package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.WorkFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A claim takes no more than its limit, and what it left the next one finds. */
class ClaimLimitPostgresTest {

  @Test
  void thirtyFiveDueTasksAreClaimedTenAtATime() {
    assertThat(claims(10)).containsExactly(10, 10, 10, 5, 0);
  }

  /** The control: the limit it is that parts them. */
  @Test
  void withALargerLimitOneClaimTakesThemAll() {
    assertThat(claims(100)).containsExactly(35, 0, 0, 0, 0);
  }

  private static List<Integer> claims(int limit) {
    try (TestLedger db = TestLedger.create()) {
      var _ =
          db.submit(
              db.ingest(),
              IntStream.range(0, 35)
                  .mapToObj(i -> request("n" + i).build())
                  .toArray(Submission.Request[]::new));
      DispatchLedger worker = db.dispatcher();
      List<Integer> sizes = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        List<ClaimAnswer> claimed = claimDue(worker, "w/" + i, "default", WorkFilter.ANY, limit);
        assertThat(claimed).hasOnlyElementsOfType(ClaimAnswer.Claimed.class);
        sizes.add(claimed.size());
      }
      assertThat(db.number("select count(*) from escapement.task where state = 'CLAIMED'"))
          .isEqualTo(35);
      return sizes;
    }
  }
}
