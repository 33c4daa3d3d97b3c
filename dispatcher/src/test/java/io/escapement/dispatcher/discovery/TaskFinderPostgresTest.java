package io.escapement.dispatcher.discovery;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TaskFinderPostgresTest {

  private static final Duration SWEEP = Duration.ofMinutes(10);

  @RegisterExtension private final TestLedger db = TestLedger.create();
  private final TestClock clock = TestClock.manual();

  /** Its transaction was open for long, and its hint was lost. */
  @Test
  void aTaskThatAppearsAmongThoseOfThePastIsFound() {
    Duration sweep = Duration.ofMillis(50);
    TaskFinder finder = loaded(sweep);
    submit();
    db.execute("update escapement.task set due_at = due_at - interval '1 hour', slot = 3");
    // Each sweep searches the next slot.
    assertThat(readyAfter(finder, sweep)).isZero();
    assertThat(readyAfter(finder, sweep)).isZero();
    assertThat(readyAfter(finder, sweep)).isOne();
  }

  @Test
  void aTaskWithoutAHintIsNotFoundBeforeTheSweep() {
    TaskFinder finder = loaded(SWEEP);
    submit();
    assertThat(readyAfter(finder, SWEEP.minusMillis(1))).isZero();
    // The sweep finds the task, whose timer fires with the wheel's next tick at the latest.
    readyAfter(finder, Duration.ofMillis(1));
    assertThat(readyAfter(finder, Duration.ofMillis(1))).isOne();
  }

  @Test
  void aTimerFiresWhenItsTaskIsDue() {
    submit();
    db.execute("update escapement.task set due_at = now() + interval '8 minutes'");
    TaskFinder finder = loaded(SWEEP);
    assertThat(readyAfter(finder, Duration.ofMinutes(5))).isZero();
    assertThat(readyAfter(finder, Duration.ofMinutes(4))).isOne();
  }

  private TaskFinder loaded(Duration sweep) {
    var settings =
        new TaskFinder.Settings(new Discovery.Wheel(), 1_000, Duration.ofHours(1), sweep, 100);
    var finder = new TaskFinder("default", settings, db.dispatcher(), clock);
    finder.setSlots(Set.copyOf(TestLedger.ALL_SLOTS));
    assertThat(readyAfter(finder, Duration.ZERO)).isZero();
    return finder;
  }

  private int readyAfter(TaskFinder finder, Duration time) {
    clock.advance(time);
    finder.runOnce(new TaskFinder.Wanted(WorkFilter.ANY, Set.of()));
    return finder.ready();
  }

  private void submit() {
    db.submit(db.ingest(), request("a").build());
  }
}
