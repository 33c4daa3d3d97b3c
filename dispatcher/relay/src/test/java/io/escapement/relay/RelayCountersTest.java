package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.outbox.Lsn;
import io.escapement.ledger.outbox.ServerIdentity;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RelayCountersTest {

  private final TestClock clock = TestClock.manual();
  private final RelayCounters counters =
      new RelayCounters(RelayHarness.unconnected(), new Refusals(clock), clock);

  @Test
  void aStandbyIsReadyAndNamesItsSlot() {
    counters.setRole(RelayHealth.Role.STANDBY);
    assertThat(after(3_600).state()).isEqualTo("STANDBY");
    assertThat(after(0).queues()).containsExactly("the_slot");
  }

  @Test
  void oneFailedTermIsOnlyATroubleButTermsThatKeepFailingAreWaiting() {
    counters.setRole(RelayHealth.Role.STANDBY);
    counters.failed("first");
    assertThat(after(4).state()).isEqualTo("STANDBY");
    assertThat(after(0).troubles()).containsExactly("first");
    counters.failed("second");
    assertThat(after(1).state()).isEqualTo(ProcessReport.WAITING);
    counters.setRole(RelayHealth.Role.LEADER);
    assertThat(after(0).state()).as("trying is no progress").isEqualTo(ProcessReport.WAITING);
    assertThat(after(0).troubles()).containsExactly("second");
    counters.relayed(new Lsn(1));
    assertThat(after(0).state()).isEqualTo("LEADER");
  }

  @Test
  void aLeaderWithoutProgressSaysWhatItWaitsFor() {
    counters.setRole(RelayHealth.Role.LEADER);
    counters.setPosition(RelayPosition.startOfSlot(new ServerIdentity("1", 1), new Lsn(10)));
    assertThat(after(14).state()).isEqualTo("LEADER");
    assertThat(after(1).state()).isEqualTo(ProcessReport.WAITING);
    assertThat(after(0).troubles().getFirst()).startsWith("PostgreSQL streams nothing");
    counters.streamed(new Lsn(20));
    assertThat(after(0).troubles().getFirst()).contains("waits for Kafka");
    counters.setObstacle("a standby");
    assertThat(after(0).troubles()).containsExactly("a standby");
    counters.committed(1);
    assertThat(after(14).state()).isEqualTo("LEADER");
  }

  private ProcessReport after(int seconds) {
    clock.advance(Duration.ofSeconds(seconds));
    return counters.health().report(List.of());
  }
}
