package io.escapement.dispatcher.execution;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TestClock;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Observation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class InFlightTasksTest {

  private static final Duration LEASE = Duration.ofMinutes(1);

  private final TestClock clock = TestClock.manual();
  private final InFlightTasks tasks = new InFlightTasks(10);

  @Test
  void noMoreIsReservedThanThereIsRoomFor() {
    assertThat(tasks.reserve(7)).isEqualTo(7);
    assertThat(tasks.reserve(7)).isEqualTo(3);
    assertThat(tasks.reserve(1)).isZero();
    tasks.unreserve(2);
    assertThat(tasks.reserve(5)).isEqualTo(2);
  }

  @Test
  @SuppressWarnings("NullAway") // the completer only takes a result
  void nothingIsReservedWhilePayloadsAndResultsNeedMuchMemory() {
    assertThat(tasks.reserve(2)).isEqualTo(2);
    InFlightTask large = claimed(ClaimedTask.Action.RUN, 0, new byte[40 << 20]);
    tasks.add(large);
    assertThat(tasks.reserve(1)).isEqualTo(1);
    new Completer(null, null, null, 1, clock)
        .add(large, Observation.completed(1, 1, new byte[24 << 20]));
    assertThat(tasks.reserve(1)).isZero();
    tasks.remove(large);
    assertThat(tasks.reserve(1)).isEqualTo(1);
  }

  @Test
  void callsWithLargePayloadsKeepNothingElseWaiting() {
    assertThat(tasks.reserve(1)).isEqualTo(1);
    tasks.add(claimed(ClaimedTask.Action.SEND, 0, new byte[64 << 20]));
    assertThat(tasks.reserve(1)).isEqualTo(1);
  }

  @Test
  void itIsEmptyOnlyWhenNothingIsReserved() throws InterruptedException {
    assertThat(tasks.awaitEmpty(Duration.ZERO)).isTrue();
    tasks.reserve(1);
    assertThat(tasks.awaitEmpty(Duration.ZERO)).isFalse();
    tasks.unreserve(1);
    assertThat(tasks.awaitEmpty(Duration.ZERO)).isTrue();
  }

  /** A frozen process may wake up just here, before the thread that stops what has expired. */
  @Test
  void aHandlerDoesNotStartAfterItsLeaseHasEnded() {
    long now = clock.getAsLong();
    assertThat(claimed(ClaimedTask.Action.RUN, now, new byte[0]).startHandler()).isTrue();
    assertThat(claimed(ClaimedTask.Action.RUN, now - LEASE.toNanos(), new byte[0]).startHandler())
        .isFalse();
  }

  @SuppressWarnings("NullAway") // what it does not need before a handler has started
  private InFlightTask claimed(ClaimedTask.Action action, long nanos, byte[] value) {
    ClaimedTask claimed =
        new ClaimedTask(
            1,
            1,
            "tenant",
            "kind",
            "local",
            0,
            action,
            false,
            null,
            LEASE,
            null,
            Instant.EPOCH,
            Instant.EPOCH,
            0,
            "key",
            "/source",
            "id",
            null,
            null,
            value,
            Instant.EPOCH,
            List.of());
    return new InFlightTask(claimed, tasks, null, nanos, null, clock);
  }
}
