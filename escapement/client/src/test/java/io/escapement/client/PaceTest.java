package io.escapement.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PaceTest {

  private static final Duration LONG = Duration.ofMinutes(10);

  private final Queue<Runnable> timers = new ArrayDeque<>();

  /** Runs tasks on the test's thread, and timers only when the test fires them. */
  private final ScheduledExecutorService executor =
      new ScheduledThreadPoolExecutor(1) {
        @Override
        public void execute(Runnable task) {
          task.run();
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
          timers.add(task);
          return super.schedule(() -> {}, delay, unit);
        }
      };

  private final List<Pending> sent = new CopyOnWriteArrayList<>();
  private final Pace pace = new Pace(executor, sent::add);

  @AfterEach
  void close() {
    executor.shutdownNow();
  }

  @Test
  void withoutPressureNothingWaits() {
    send("a", 100);
    assertThat(sent).hasSize(100);
    assertThat(pace.refusal("a")).isNull();
  }

  @Test
  void onlyTheTenantThatFillsItsBudgetWaitsUntilThereIsRoom() {
    pace.report("a", true, LONG);
    send("a", 5);
    send("b", 5);
    assertThat(sent).hasSizeBetween(5, 6);
    assertThat(pace.refusal("a")).isNotNull();
    assertThat(pace.refusal("b")).isNull();
    pace.report("a", false, Duration.ZERO);
    assertThat(sent).hasSize(10);
  }

  @Test
  void allWaitForTheWholeLedger() {
    pace.report("", true, LONG);
    send("a", 2);
    assertThat(sent).hasSizeLessThan(2);
    assertThat(pace.refusal("b"))
        .extracting(Receipt.Refused::budget)
        .isEqualTo(Receipt.Budget.LEDGER);
    pace.report("", false, Duration.ZERO);
    assertThat(sent).hasSize(2);
  }

  @Test
  void aRefusedRequestIsTheNextToBeSent() {
    Pending refused = pending("a");
    pace.sendAgain(refused, LONG);
    send("a", 2);
    assertThat(sent).isEmpty();
    pace.report("a", false, Duration.ZERO);
    assertThat(sent).containsExactly(refused);
  }

  @Test
  void afterARefusalOneIsSentAtATimeUntilTheyAreAccepted() {
    pace.sendAgain(pending("a"), Duration.ZERO);
    send("a", 100);
    assertThat(sent).hasSize(1);
    assertThat(pace.refusal("a")).isNotNull();
    pace.decided(sent.getFirst());
    assertThat(sent).hasSize(3);
    sent.forEach(pace::decided);
    assertThat(sent).hasSizeBetween(5, 9);
  }

  /** The relay may be away while ingest goes on. */
  @Test
  void aMissingReceiptDoesNotStopTheOthers() {
    pace.sendAgain(pending("a"), Duration.ZERO);
    send("a", 1);
    assertThat(sent).hasSize(1);
    timers.remove().run();
    assertThat(sent).hasSize(2);
  }

  /** Otherwise an overloaded client would soon send nothing. */
  @Test
  void expiredRequestsUseUpNoTurn() {
    pace.report("a", true, LONG);
    Pending turn = pending("a");
    pace.send(turn);
    List<Pending> expired = List.of(pending("a"), pending("a"), pending("a"));
    expired.forEach(pace::send);
    expired.forEach(one -> one.expire(null, null));
    Pending last = pending("a");
    pace.send(last);
    pace.report("a", false, Duration.ofMillis(1));
    fireTimersUntil(() -> sent.contains(last));
    assertThat(sent).doesNotContainAnyElementsOf(expired);
  }

  @Test
  void aShorterPauseHoldsForThoseThatWaitAlready() {
    pace.report("a", true, LONG);
    send("a", 20);
    pace.report("a", true, Duration.ofMillis(1));
    fireTimersUntil(() -> sent.size() == 20);
  }

  private void send(String tenant, int count) {
    for (int i = 0; i < count; i++) {
      pace.send(pending(tenant));
    }
  }

  private static Pending pending(String tenant) {
    return new Pending(Request.of("work"), tenant, false, (request, full) -> {});
  }

  /** A timer that fires early is set again. */
  private void fireTimersUntil(BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      timers.remove().run();
    }
  }
}
