package io.escapement.dispatcher.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.dispatch.LaneCursor;
import io.escapement.ledger.dispatch.NextClaim.Refusal;
import io.escapement.ledger.dispatch.Route;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentTasksTest {

  private static final Route ROUTE = new Route("work", "local");

  @Test
  void releasedRefusalsDoNotAddUpWhileAnotherLaneWaitsBehindItsOwn() {
    DueLanes lanes = new DueLanes(10);
    lanes.addAll(List.of(new LaneCursor("waiting", ROUTE, Instant.EPOCH)));
    RecentTasks recent = new RecentTasks();
    recent.refused(new Refusal(0, "waiting", ROUTE));
    for (int sweep = 0; sweep < 10; sweep++) {
      for (long task = 1; task <= 1_000; task++) {
        recent.refused(new Refusal(task, "locked", ROUTE));
      }
      recent.cursorsChanged(lanes);
      assertThat(recent.isExhausted()).isFalse();
      recent.swept();
      assertThat(recent.refused()).containsExactly(0L);
    }
  }
}
