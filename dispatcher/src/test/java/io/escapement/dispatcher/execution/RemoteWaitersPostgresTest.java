package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.wake.ProcessWakeUps;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The test runs the finisher's turns, and its clock stands still. */
class RemoteWaitersPostgresTest {

  private static final String UNFINALIZED =
      "select count(*) from escapement.task where state = 'CLAIMED'";

  @AutoClose private final PoolFixture f = new PoolFixture();
  private final List<String> heard = new CopyOnWriteArrayList<>();

  @Test
  void theyAreWokenBeforeTheirTasksAreFinalized() throws InterruptedException {
    f.db.execute(
        """
        create or replace function escapement.fitting_marks(p_tasks bigint[]) returns bigint[]
        return '{}'::bigint[]""");
    Runnable unsubscribe =
        new ProcessWakeUps(f.db.config()).subscribe((line, _) -> !heard.add(line));
    try {
      await().until(() -> heard.contains("listening"));
      runTask();
      f.db.execute(
          "create or replace function escapement.ends_are_awaited() returns boolean return true");
      runTask();
      f.clock.advance(Duration.ofMillis(100));
      runTask();
      runTask();

      await().until(() -> heard.contains(endOf(4)));
      assertThat(heard)
          .as("nobody waited for task 1, and the ledger was not asked again for task 2")
          .filteredOn(line -> line.startsWith("ends"))
          .containsExactly(endOf(3), endOf(4));
      assertThat(f.db.number(UNFINALIZED)).isEqualTo(4);
    } finally {
      unsubscribe.run();
    }
  }

  @Test
  void aTaskIsFinalizedAlthoughTheyCantBeWoken() throws InterruptedException {
    f.db.execute(
        "revoke execute on function escapement.internal_wake_waiters from escapement_dispatcher");
    runTask();
    assertThat(f.db.number(UNFINALIZED)).isZero();
  }

  private void runTask() throws InterruptedException {
    f.submit(1, _ -> "tenant");
    f.serve(1, handler(1, PoolFixture::charge));
    f.claim();
    await().until(() -> f.inFlight.size() == 0);
    f.finisher.runOnce();
  }

  private String endOf(int task) {
    return f.db
        .column(
            "select 'ends ' || escapement.end_token(namespace, event_id) from escapement.intent"
                + " where event_id = '%d'".formatted(task))
        .getFirst();
  }
}
