package io.escapement.dispatcher.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.dispatcher.discovery.Discovery;
import io.escapement.dispatcher.discovery.KnownTasks.KnownTask;
import io.escapement.dispatcher.discovery.TaskFinder;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimAnswer.Limited;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.Lane;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Many tenants whose limits stay full. */
class LimitedLanesPostgresTest {

  private static final int KNOWN_LIMIT = 400;
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final Duration LONG = Duration.ofMinutes(10);

  @RegisterExtension private final TestLedger db = TestLedger.create();
  private final TestClock clock = TestClock.manual();

  private TaskFinder finder;
  private LimitedLanes lanes;
  private long tasks;

  @BeforeEach
  void start() {
    TaskFinder.Settings settings =
        new TaskFinder.Settings(new Discovery.Wheel(), KNOWN_LIMIT, LONG, LONG, 100);
    finder = new TaskFinder("default", settings, db.dispatcher(), clock);
    finder.runOnce(new TaskFinder.Wanted(WorkFilter.ANY, Set.of(), Set.of()));
    lanes = new LimitedLanes(finder, settings, clock);
  }

  @Test
  void theyLeaveMemoryForTheTasksOfOthers() {
    refuse(60, 20);
    assertThat(lanes.size()).isBetween(60, KNOWN_LIMIT / 2);
  }

  @Test
  void eachIsAskedAgainEvenIfAClaimHoldsFewOfThem() {
    refuse(6, 1);
    Set<String> asked = new HashSet<>();
    for (int turn = 0; turn < 3; turn++) {
      clock.advance(RETRY);
      lanes.runOnce();
      List<ClaimAnswer> answers = new ArrayList<>();
      lanes.offer(
          (lane, waiting) -> {
            KnownTask task = answers.size() < 2 ? finder.cache().next(waiting) : null;
            if (task != null) {
              asked.add(task.tenant);
              answers.add(refusal(task.id));
            }
            return task;
          },
          clock.getAsLong());
      lanes.answered(answers, clock.getAsLong());
    }
    assertThat(asked).hasSize(6);
  }

  private void refuse(int tenants, int tasksOfEach) {
    for (int tenant = 0; tenant < tenants; tenant++) {
      for (int n = 0; n < tasksOfEach; n++) {
        finder.cache().takeIfNew(new Horizon.Entry(++tasks, "t" + tenant, 0, Instant.EPOCH, false));
        lanes.answered(List.of(refusal(tasks)), clock.getAsLong());
      }
    }
  }

  private static ClaimAnswer refusal(long task) {
    return new Limited(task, new Lane("work", "local"), Limited.Scope.TENANT, RETRY);
  }
}
