package io.escapement.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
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

  private static final Duration DEADLINE = Duration.ofDays(1);

  private record Timer(Runnable task, long delayNanos) {}

  private final Queue<Timer> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timer::delayNanos));

  /** Runs tasks on the test's thread, and timers only when the test fires them. */
  private final ScheduledExecutorService executor =
      new ScheduledThreadPoolExecutor(1) {
        @Override
        public void execute(Runnable task) {
          task.run();
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
          timers.add(new Timer(task, unit.toNanos(delay)));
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
    report("a", 100, LONG);
    send("a", 5);
    send("b", 5);
    assertThat(sent).hasSizeBetween(5, 6);
    assertThat(pace.refusal("a")).isNotNull();
    assertThat(pace.refusal("b")).isNull();
    report("a", 50, Duration.ZERO);
    assertThat(sent).hasSize(10);
  }

  @Test
  void allWaitForTheWholeLedger() {
    report("", 100, LONG);
    send("a", 2);
    assertThat(sent).hasSizeLessThan(2);
    assertThat(pace.refusal("b"))
        .extracting(Receipt.Refused::budget)
        .isEqualTo(Receipt.Budget.LEDGER);
    report("", 50, Duration.ZERO);
    assertThat(sent).hasSize(2);
  }

  @Test
  void aTenantWithinItsReservationDoesNotWaitForTheWholeLedger() {
    report("", 95, LONG);
    pace.report("within", reserving(30, 25));
    pace.report("beyond", reserving(20, 25));
    send("within", 5);
    assertThat(sent).hasSize(5);
    send("beyond", 5);
    assertThat(sent).hasSizeLessThan(7);
  }

  private static PressureReport reserving(long reserved, long used) {
    Map<String, Object> json = new HashMap<>(Map.of("waitMs", 0L, "level", "OPEN"));
    json.putAll(Map.of("usedTasks", used, "maxTasks", 100L, "usedBytes", 0L, "maxBytes", 1_000L));
    json.put("reservedTasks", reserved);
    return PressureReport.read(json);
  }

  @Test
  void aRefusedRequestIsTheNextToBeSent() {
    Pending refused = pending("a");
    pace.sendAgain(refused, LONG);
    send("a", 2);
    assertThat(sent).isEmpty();
    report("a", 50, Duration.ZERO);
    assertThat(sent).containsExactly(refused);
  }

  @Test
  void afterARefusalOneIsSentAtATimeUntilTheyAreAccepted() {
    pace.sendAgain(pending("a"), Duration.ZERO);
    send("a", 100);
    assertThat(sent).hasSize(1);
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
    timers.remove().task().run();
    assertThat(sent).hasSize(2);
  }

  @Test
  void aRequestThatIsRefusedAgainKeepsItsPositionWhenTheWaitForItsReceiptEnds() {
    Pending refused = pending("a");
    pace.sendAgain(refused, Duration.ZERO);
    pace.sendAgain(refused, LONG);
    timers.remove().task().run();
    report("a", 50, Duration.ZERO);
    assertThat(sent).containsExactly(refused, refused);
  }

  /** Otherwise an overloaded client would soon send nothing. */
  @Test
  void expiredRequestsUseUpNoTurn() {
    report("a", 100, LONG);
    Pending turn = pending("a");
    pace.send(turn);
    List<Pending> expired = List.of(pending("a"), pending("a"), pending("a"));
    expired.forEach(pace::send);
    expired.forEach(one -> one.expire(null, null));
    Pending last = pending("a");
    pace.send(last);
    report("a", 50, Duration.ofMillis(1));
    fireTimersUntil(() -> sent.contains(last));
    assertThat(sent).doesNotContainAnyElementsOf(expired);
  }

  @Test
  void aShorterPauseHoldsForThoseThatWaitAlready() {
    report("a", 100, LONG);
    send("a", 20);
    report("a", 100, Duration.ofMillis(1));
    fireTimersUntil(() -> sent.size() == 20);
  }

  @Test
  void aShorterPauseHoldsForTheNextRequest() {
    report("a", 100, LONG);
    send("a", 1);
    report("a", 75, Duration.ZERO);
    send("a", 1);
    assertThat(sent).hasSize(2);
  }

  @Test
  void noRequestWaitsUntilItsDeadline() {
    report("a", 75, LONG);
    Duration within = Duration.ofSeconds(30);
    for (int i = 0; i < 20; i++) {
      pace.send(pending("a", within));
    }
    assertThat(sent).hasSize(1);
    while (timers.element().delayNanos() <= within.minusSeconds(5).toNanos()) {
      timers.remove().task().run();
    }
    assertThat(sent).hasSize(20).doesNotHaveDuplicates();
  }

  @Test
  void theLedgersPauseSparesTenantsThatUseLittleOfIt() {
    report("large", 70, Duration.ZERO);
    report("small", 5, Duration.ZERO);
    report("", 75, LONG);
    send("small", 10);
    send("new", 10);
    assertThat(sent).hasSize(20);
    send("large", 10);
    assertThat(sent).hasSize(21);
    assertThat(pace.holdsOnlyOthersThan("small")).isTrue();
    assertThat(pace.holdsOnlyOthersThan("large")).isFalse();
  }

  @Test
  void aRefusedRequestDoesNotBlockMuchSmallerOnes() {
    Pending small = pending("a");
    pace.sendAgain(small, LONG);
    Request large = Request.of("work").data(new byte[1_000], "image/png");
    pace.sendAgain(new Pending(large, "a", "requests", false, DEADLINE, (one, full) -> {}), LONG);
    report("a", 50, Duration.ZERO);
    assertThat(sent).containsExactly(small);
  }

  @Test
  void aBudgetWithRoomIsNotRefusedUnasked() {
    report("a", 99, LONG);
    report("", 99, LONG);
    assertThat(pace.refusal("a")).isNull();
  }

  private void send(String tenant, int count) {
    for (int i = 0; i < count; i++) {
      pace.send(pending(tenant));
    }
  }

  private static Pending pending(String tenant) {
    return pending(tenant, DEADLINE);
  }

  private static Pending pending(String tenant, Duration within) {
    return new Pending(Request.of("work"), tenant, "requests", false, within, (one, full) -> {});
  }

  /** Of a budget of 100 tasks. */
  private void report(String tenant, int used, Duration pause) {
    pace.report(tenant, new PressureReport(used >= 90, pause, used, 100, 0, 1_000, 0, 0));
  }

  /** A timer that fires early is set again. */
  private void fireTimersUntil(BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      Timer next = timers.remove();
      assertThat(next.delayNanos()).isLessThan(LONG.toNanos() / 4);
      next.task().run();
    }
  }
}
