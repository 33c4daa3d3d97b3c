package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * After a restore or a failover that loses commits, providers still remember the calls that the
 * ledger has forgotten. All test ledgers are copies of one, like two restores of a backup.
 */
class RestoredLedgerPostgresTest {

  private final Instant issued = Instant.now().minusSeconds(60);

  @RegisterExtension private final TestLedger before = TestLedger.create();
  @RegisterExtension private final TestLedger restored = TestLedger.create();

  @Test
  void theSameRequestHasTheSameKeyAgainAndAnotherOneNeverHasIt() {
    ClaimedTask charged = claim(before, request("charge").issuedAt(issued).build());
    ClaimedTask other = claim(restored, request("other").issuedAt(issued).build());
    assertThat(other.task()).as("the sequence went back").isEqualTo(charged.task());
    assertThat(other.idempotencyKey()).isNotEqualTo(charged.idempotencyKey());
    ClaimedTask again = claim(restored, request("charge").issuedAt(issued).build());
    assertThat(again.task()).isNotEqualTo(charged.task());
    assertThat(again.idempotencyKey()).isEqualTo(charged.idempotencyKey());
    ClaimedTask later = claim(restored, request("x").issuedAt(issued.plusMillis(1)).build());
    assertThat(later.idempotencyKey()).isNotEqualTo(charged.idempotencyKey());
  }

  /** The answer to a claim is lost, and the lease ends before the worker can ask again. */
  @Test
  void aCallThatWasNeverMadeIsNotParked() {
    ClaimedTask claimed = claim(before, request("a").build());
    DispatchLedger worker = before.dispatcher();
    before.execute("update escapement.task set lease_until = now() - interval '1 second'");
    worker.discovery().reclaim("default", TestLedger.ALL_SLOTS, 10, OffsetDateTime.MIN);
    assertThat(before.number("select count(*) from escapement.needs_review")).isEqualTo(1);
    assertThat(before.column("select idempotency_key from escapement.needs_review"))
        .containsExactly(claimed.idempotencyKey());
    assertThat(worker.claims().claimedBy("another", "default", Duration.ofMinutes(10))).isEmpty();
    assertThat(before.number("select count(*) from escapement.needs_review")).isEqualTo(1);
    assertThat(worker.claims().claimedBy("w", "default", Duration.ofMinutes(10))).isEmpty();
    assertThat(before.number("select count(*) from escapement.needs_review")).isZero();
    assertThat(before.column("select state from escapement.task")).containsExactly("SCHEDULED");
    assertThat(before.operator().audit()).isEmpty();
  }

  private static ClaimedTask claim(TestLedger ledger, Submission.Request asked) {
    TestOperator operator = ledger.operator();
    operator.defineChannel(TestOperator.opaque("post", Duration.ofSeconds(1)), "test");
    operator.run("select escapement.define_kind('work', p_channels => '{post}')");
    ledger.submit(ledger.ingest(), asked);
    WorkFilter work = new WorkFilter(Set.of(), Set.of("post"));
    return claimDue(ledger.dispatcher(), "w", "default", work, 1).stream()
        .map(answer -> ((ClaimAnswer.Claimed) answer).lease())
        .findFirst()
        .orElseThrow();
  }
}
