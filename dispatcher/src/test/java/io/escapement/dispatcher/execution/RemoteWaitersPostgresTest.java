package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.wake.ProcessWakeUps;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The test runs the finisher's turns, and its clock stands still. */
class RemoteWaitersPostgresTest {

  private static final String UNFINALIZED =
      "select count(*) from escapement.task where state = 'CLAIMED'";

  private static final String FINALIZE_NOTHING =
      """
      create or replace function escapement.fitting_marks(p_tasks bigint[]) returns bigint[]
      return '{}'::bigint[]""";
  private static final String AWAITED =
      "create or replace function escapement.ends_are_awaited() returns boolean return true";

  @AutoClose private final PoolFixture f = new PoolFixture();
  private final List<String> heard = new CopyOnWriteArrayList<>();

  @Test
  void theyAreWokenBeforeTheirTasksAreFinalized() throws Exception {
    f.db.execute(FINALIZE_NOTHING);
    try (var _ = listen()) {
      runTask();
      f.db.execute(AWAITED);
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
      f.clock.advance(Duration.ofSeconds(-1)); // so the pause for keys lasts that long
      assertThat(f.finisher.runOnce()).isEqualTo(RemoteWaiters.GATHER);
    }
  }

  @Test
  void theyAreWokenWhileTheFinisherWaitsForABatch() throws Exception {
    f.db.execute(FINALIZE_NOTHING + "; " + AWAITED);
    Finisher finisher = new Finisher(f.ledger, Duration.ofDays(1), (_, _) -> {}, f.clock);
    f.submit(3, _ -> "tenant");
    f.serve(1, handler(1, PoolFixture::charge));
    List<InFlightTask> tasks = f.lease(Duration.ZERO);
    f.clock.advance(Duration.ofHours(2));
    finisher.marked(tasks.get(0).claimed());
    finisher.runOnce();
    f.clock.advance(Duration.ofHours(-1)); // so the next batch is an hour away

    try (var _ = listen()) {
      finisher.marked(tasks.get(1).claimed());
      FutureTask<Duration> turn = new FutureTask<>(finisher::runOnce);
      Thread.ofVirtual().start(turn);
      await().until(() -> heard.contains(endOf(2)));
      finisher.marked(tasks.get(2).claimed());
      await().until(() -> heard.contains(endOf(3)));
      assertThat(turn).isNotDone();

      f.clock.advance(Duration.ofHours(2));
      await().until(turn::isDone);
      assertThat(turn.get()).isZero();
    }
  }

  @Test
  void theCommitOfTheirWakeUpWaitsOnlyBriefly() {
    f.db.execute(AWAITED);
    assertThat(
            f.db.column(
                "select current_setting('lock_timeout') from escapement.internal_wake_waiters('{}')"))
        .containsExactly("100ms");
  }

  @Test
  void aTaskIsFinalizedAlthoughTheyCantBeWoken() throws InterruptedException {
    f.db.execute(
        "revoke execute on function escapement.internal_wake_waiters from escapement_dispatcher");
    runTask();
    assertThat(f.db.number(UNFINALIZED)).isZero();
  }

  private AutoCloseable listen() {
    Runnable unsubscribe =
        new ProcessWakeUps(f.db.config()).subscribe((line, _) -> !heard.add(line));
    await().until(() -> heard.contains("listening"));
    return unsubscribe::run;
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
