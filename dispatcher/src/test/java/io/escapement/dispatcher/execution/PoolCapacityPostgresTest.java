package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.DONE;
import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static io.escapement.dispatcher.execution.PoolFixture.number;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How many tasks are claimed for one thread, if up to 20 of them may share a transaction. */
@Tag("long")
class PoolCapacityPostgresTest {

  private static final int GROUP = 20;

  /** Enough full groups for the pool to forget its initial guess. */
  private static final int IN_FULL_GROUPS = 48 * GROUP;

  private static final int TRANSACTION_MILLIS = 80;
  private static final int SLOW_TASK_MILLIS = 150;

  @AutoClose private final PoolFixture f = new PoolFixture();

  @Test
  void aFewSmallGroupsAfterLargeOnesDoNotShrinkIt() throws InterruptedException {
    serveFullGroupsAndThen(TRANSACTION_MILLIS);
    // Tenants don't share transactions.
    run(8, true);
    assertThat(capacity()).isGreaterThanOrEqualTo(7);
  }

  @Test
  void aKindThatBecomesSlowShrinksIt() throws InterruptedException {
    serveFullGroupsAndThen(SLOW_TASK_MILLIS);
    run(32, false);
    assertThat(capacity()).isLessThanOrEqualTo(2);
  }

  @Test
  void aKindThatIsAlwaysSlowKeepsItSmall() throws InterruptedException {
    serve(task -> SLOW_TASK_MILLIS);
    run(96, false);
    assertThat(capacity()).isLessThanOrEqualTo(2);
  }

  @Test
  void itIncludesTheTasksThatEndDuringTheClaimUpToALimit() throws InterruptedException {
    serve(task -> 40); // counts as 10 ms, because a group could be four times as large
    run(128, true);
    assertThat(capacity()).isEqualTo(5);
    assertThat(f.pool.capacity(Duration.ofMillis(30).toNanos())).isEqualTo(8);
    assertThat(f.pool.capacity(Duration.ofMinutes(1).toNanos())).isEqualTo(10);
  }

  @Test
  void aSlowClaimAddsNothingForSlowHandlers() throws InterruptedException {
    serve(task -> 240);
    run(64, true);
    assertThat(capacity()).isEqualTo(1);
    assertThat(f.pool.capacity(Duration.ofMinutes(1).toNanos())).isEqualTo(1);
  }

  private void serveFullGroupsAndThen(int millisPerTask) {
    serve(
        task -> {
          if (task > IN_FULL_GROUPS) {
            return millisPerTask;
          }
          return task % GROUP == 1 ? TRANSACTION_MILLIS : 0;
        });
    run(IN_FULL_GROUPS, false);
  }

  private void serve(IntUnaryOperator millisOfTask) {
    f.serve(
        1,
        handler(
            GROUP,
            (task, connection) -> {
              f.clock.advance(Duration.ofMillis(millisOfTask.applyAsInt(number(task))));
              return DONE;
            }));
  }

  private void run(int tasks, boolean ownTenants) {
    f.submit(tasks, i -> ownTenants ? "tenant-" + i : "tenant");
    f.claim();
    f.awaitFinished();
  }

  /** Stops the thread first, so that it is free and has noted its last duration. */
  private int capacity() throws InterruptedException {
    assertThat(f.pool.stop(Duration.ofMinutes(1))).isTrue();
    assertThat(f.others()).isEmpty();
    return f.pool.capacity(0);
  }
}
