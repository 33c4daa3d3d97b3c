package io.escapement.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.views.Pressure.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PressureTest {

  @Test
  void levelsHaveHysteresis() {
    List<Level> levels = new ArrayList<>();
    Pressure now = null;
    for (int used : new int[] {0, 49, 50, 45, 39, 50, 89, 90, 85, 80, 79, 85, 100, 0}) {
      now = next(now, used, 10);
      levels.add(now.level());
    }
    assertThat(levels)
        .extracting(level -> level.name().substring(0, 2))
        .containsExactly(
            "OP", "OP", "FI", "FI", "OP", "FI", "FI", "FU", "FU", "FU", "FI", "FI", "FU", "OP");
  }

  @Test
  void theFullerPartOfTheBudgetCounts() {
    assertThat(new Budget("a", 1, 10, 90, 100, 0, 0, 0).fill()).isEqualTo(0.9);
    assertThat(new Budget("a", 0, 0, 0, 100, 0, 0, 0).fill()).as("no budget").isEqualTo(1);
  }

  @Test
  void aBudgetThatDoesNotDrainMakesProducersWaitLongerAndLonger() {
    Pressure now = next(null, 100, 0);
    for (int i = 0; i < 10; i++) {
      Pressure later = next(now, 100, 0);
      assertThat(later.waitMs()).isGreaterThanOrEqualTo(now.waitMs());
      now = later;
    }
    assertThat(now.waitMs()).isEqualTo(60_000);
    for (int i = 0; i < 20; i++) {
      now = next(now, 0, 10);
    }
    assertThat(now.waitMs()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {7_000, 7_500, 9_000, 9_900})
  void timersThatDoNotDrainLeaveTheFreeRoomUsable(int timers) {
    Pressure now = next(null, 10_000, 0, 0);
    for (int second = 0; second < 10; second++) {
      now = next(now, 10_000, timers, 0);
    }
    assertThat(now.waitMs()).isZero();
    for (int second = 1; second <= 5; second++) {
      now = next(now, 10_000, timers + 10 * second, second % 2);
      assertThat(now.waitMs()).isLessThan(100);
    }
  }

  @Test
  void theWaitEndsWhenAStalledBudgetGetsRoom() {
    Pressure now = null;
    for (int i = 0; i < 10; i++) {
      now = next(now, 100, 0);
    }
    assertThat(next(now, 110, 100, 0).waitMs()).as("a higher limit").isLessThan(100);
    assertThat(next(now, 100, 95, 0.5).waitMs()).as("cancellations").isLessThan(100);
  }

  /** Producers that send as often as they may, and could send five times what the budget drains. */
  @Test
  void whateverTheNumberOfProducersTheBudgetIsNeitherFullNorEmpty() {
    for (int producers : new int[] {5, 200, 5_000}) {
      Random random = new Random(producers);
      int drained = 200;
      double used = 0;
      int full = 0;
      int empty = 0;
      Pressure now = null;
      for (int second = 0; second < 120; second++) {
        double allowed =
            now == null || now.waitMs() == 0
                ? Double.MAX_VALUE
                : producers * 1_000.0 / now.waitMs();
        used += Math.min(allowed, 5 * drained) * (0.9 + random.nextDouble() / 5);
        used = Math.max(0, Math.min(used, 2_000) - drained);
        now = next(now, 2_000, (long) used, drained);
        if (second >= 20) {
          full += used >= 1_800 ? 1 : 0;
          empty += used == 0 ? 1 : 0;
        }
      }
      assertThat(full).as("%d producers: full", producers).isLessThan(10);
      assertThat(empty).as("%d producers: empty", producers).isZero();
    }
  }

  /** The same room for 100 tasks can be used many times in five seconds. */
  @Test
  void tasksThatEndAtOnceUseTheRoomBesideTimersAgainAndAgain() {
    Load load = simulate(10_000, 9_900, 10_000, 1, 400, 25);
    assertThat(load.accepted()).isGreaterThan(3 * 100 * 25 / 5);
    assertThat(load.refused()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 20, 200})
  void dueWorkIsRarelyRefusedAndKeepsTheDispatchersBusy(int producers) {
    Load load = simulate(2_000, 0, 200, producers, 1_000, 120);
    assertThat(load.accepted()).isGreaterThan(200 * 119);
    assertThat(load.refused()).as("94,000 without pacing").isLessThan(2_000);
  }

  private record Load(double accepted, double refused) {}

  /** Rates are per second. The drain rate is averaged over ten seconds, as in the ledger. */
  private static Load simulate(
      int limit, int timers, double canEnd, int producers, double offered, int seconds) {
    int steps = 20;
    double due = 0;
    double drain = 0;
    double accepted = 0;
    double refused = 0;
    Pressure now = next(null, limit, timers, 0);
    for (int second = 0; second < seconds; second++) {
      double sent = Math.min(offered, producers * 1_000.0 / now.waitMs()) / steps;
      drain *= Math.exp(-0.1);
      for (int step = 0; step < steps; step++) {
        double ended = Math.min(due, canEnd / steps);
        double fitting = Math.min(sent, limit - timers - due + ended);
        due += fitting - ended;
        drain += ended / 10;
        accepted += fitting;
        refused += sent - fitting;
      }
      now = next(now, limit, timers + (long) due, drain);
    }
    return new Load(accepted, refused);
  }

  private static Pressure next(@Nullable Pressure before, long used, double drain) {
    return next(before, 100, used, drain);
  }

  private static Pressure next(@Nullable Pressure before, long max, long used, double drain) {
    return Pressure.next(
        before,
        new Budget("acme", used, max, 0, 1_000, drain, 0, 0),
        before == null ? 0 : before.at() + 1_000);
  }
}
