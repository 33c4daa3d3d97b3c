package io.escapement.dispatcher.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.dispatch.Lane;
import io.escapement.ledger.dispatch.LaneCursor;
import io.escapement.ledger.dispatch.NextClaim.Refusal;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentTasksTest {

  private static final Lane LANE = new Lane("work", "local");

  @Test
  void releasedRefusalsDoNotAddUpWhileAnotherLaneWaitsBehindItsOwn() {
    DueLanes lanes = new DueLanes(10);
    lanes.addAll(List.of(new LaneCursor("waiting", LANE, Instant.EPOCH)));
    RecentTasks recent = new RecentTasks();
    recent.refused(new Refusal(0, "waiting", LANE));
    for (int sweep = 0; sweep < 10; sweep++) {
      for (long task = 1; task <= 1_000; task++) {
        recent.refused(new Refusal(task, "locked", LANE));
      }
      recent.cursorsChanged(lanes);
      assertThat(recent.isExhausted()).isFalse();
      recent.swept();
      assertThat(recent.refused()).containsExactly(0L);
    }
  }
}
