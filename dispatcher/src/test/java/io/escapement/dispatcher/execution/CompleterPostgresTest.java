package io.escapement.dispatcher.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.dispatch.Observation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class CompleterPostgresTest {
  private static final Duration LONG = Duration.ofDays(1);

  @AutoClose private final PoolFixture f = new PoolFixture();

  @Test
  void aDelayedResultWaitsUntilOneWithoutADelayComesOrTheBatchIsFull() throws Exception {
    f.submit(102, i -> "tenant");
    List<InFlightTask> tasks = f.lease(Duration.ZERO);
    FutureTask<Boolean> turn =
        new FutureTask<>(
            () -> {
              f.completer.runOnce();
              return true;
            });
    add(tasks.get(0), LONG);
    Thread thread = Thread.ofPlatform().daemon().start(turn);
    await().until(() -> thread.getState() == Thread.State.TIMED_WAITING || turn.isDone());
    assertThat(done()).isZero();

    add(tasks.get(1), Duration.ZERO);
    turn.get();
    assertThat(done()).isEqualTo(2);

    tasks.subList(2, 102).forEach(task -> add(task, LONG));
    f.completer.runOnce();
    assertThat(done()).isEqualTo(102);
  }

  private void add(InFlightTask task, Duration delay) {
    f.completer.add(
        task, Observation.completed(task.key().task(), task.key().attempt(), new byte[1]), delay);
  }

  private long done() {
    return f.db.number("select count(*) from escapement.task where state = 'DONE'");
  }
}
