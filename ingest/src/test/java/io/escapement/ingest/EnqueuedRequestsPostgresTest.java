package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class EnqueuedRequestsPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.create();
  private final TestClock clock = TestClock.manual();
  private final EnqueuedRequests requests = new EnqueuedRequests(db.ingest(), 100, clock);

  @Test
  void theLedgerIsAskedMoreOftenForAMinuteAfterARequest() {
    assertThat(requests.runOnce()).hasMillis(250);
    db.execute("select escapement.enqueue('/app', 'a', 'work', 'a', 'acme')");
    assertThat(requests.runOnce()).hasMillis(25);
    clock.advance(Duration.ofSeconds(59));
    assertThat(requests.runOnce()).hasMillis(25);
    clock.advance(Duration.ofSeconds(1));
    assertThat(requests.runOnce()).hasMillis(250);
  }
}
