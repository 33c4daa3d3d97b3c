package io.escapement.ledger;

import static io.escapement.ledger.KeyedLedger.ordered;
import static io.escapement.ledger.KeyedLedger.task;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.operations.Attribution;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.TaskChange;
import io.escapement.ledger.operations.TaskChange.Answer;
import io.escapement.ledger.operations.TaskChange.Result;
import io.escapement.ledger.operations.TaskSelection;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskPage;
import io.escapement.ledger.search.TaskSet;
import io.escapement.ledger.search.TaskSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A change of many tasks lets none of them start halfway, and keeps the order of each key. */
class BulkChangePostgresTest {
  @RegisterExtension private static final KeyedLedger KEYS = new KeyedLedger();
  private static final OperatorLedger OPERATOR = KEYS.db().operator();

  /** Ten keys, each with a head that is due tomorrow and 19 followers. */
  private static final String BLOCKED_KEYS =
      """
      select enqueue('/test', n::text, 'ordered', '{}', 'acme',
        case when n < 10 then now() + interval '1 day' end, 'k' || n % 10) from generate_series(0, 199) n;
      select decide_enqueued(null, false, 200)""";

  @ParameterizedTest
  @ValueSource(ints = {1000, 45})
  void noTaskStartsWhileItsKeyIsCancelled(int limit) {
    KEYS.run(BLOCKED_KEYS);
    List<String> started = new ArrayList<>();
    for (int left = 200; left > 0; left -= limit) {
      CompletableFuture<?> cancel =
          CompletableFuture.runAsync(
              () -> changeFirst(TaskChange.CANCEL, TaskSet.OUTSTANDING, limit));
      while (!cancel.isDone()) {
        started.addAll(KEYS.start());
      }
      cancel.join();
      started.addAll(KEYS.start());
    }

    assertThat(started).isEmpty();
    assertThat(KEYS.run("select distinct state from task")).containsExactly("CANCELLED");
  }

  @Test
  void negativeControlCancellingInTheOrderOfTheListStartsFollowers() {
    KEYS.run(BLOCKED_KEYS);
    change(
        TaskChange.CANCEL,
        OPERATOR.tasks().page(TaskFilter.of(TaskSet.OUTSTANDING), null, 10).tasks());

    assertThat(KEYS.start()).hasSize(10);
  }

  @Test
  void theTasksBeforeALockedOneStay() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"), ordered("x").subject("j"));
    KEYS.elsewhere("begin; select from task where id = " + task("b") + " for update");

    assertThat(changeFirst(TaskChange.CANCEL, TaskSet.OUTSTANDING, 10))
        .containsExactlyInAnyOrder(Result.BUSY, Result.BUSY, Result.CANCELLED, Result.CANCELLED);
    assertThat(KEYS.states())
        .containsExactly("a SCHEDULED", "b SCHEDULED", "c CANCELLED", "x CANCELLED");
  }

  @Test
  void aLockedUndecidedRequestStopsACancellationAndSaysSo() {
    KEYS.run("select enqueue('/test', 'a', 'ordered', '{}', 'acme', null, 'k')");
    KEYS.elsewhere("begin; select reschedule_task('/test', 'a', 'ordered', now())");
    LedgerConfig c = KEYS.db().config();
    Duration minute = Duration.ofMinutes(1);

    try (OperatorLedger impatient =
        new OperatorLedger(
            new LedgerConfig(
                c.url(), c.user(), c.password(), 1, minute, minute, Duration.ofMillis(100)))) {
      assertThatThrownBy(
              () ->
                  impatient.cancelUndecided(
                      TaskFilter.of(TaskSet.ALL), new Attribution(null, "test")))
          .hasMessageContainingAll("has locked a matching request", "try again");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 2})
  void failedTasksAreRetriedInTheOrderOfTheirKey(int limit) {
    KEYS.run("select define_kind('ordered', p_exhaustion => 'FAILED')");
    for (String id : List.of("c", "a", "d", "b")) {
      KEYS.admit(ordered(id));
      KEYS.start();
      KEYS.observe(id, "POISONED");
    }
    changeFirst(TaskChange.RETRY, TaskSet.FAILED, limit);
    changeFirst(TaskChange.RETRY, TaskSet.FAILED, limit);
    KEYS.run("select decide_enqueued(null, false, 10)");

    assertThat(KEYS.drain()).containsExactly("c", "a", "d", "b");
  }

  @Test
  void aKeyIsCancelledFromItsEnd() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"), ordered("d"));
    changeFirst(TaskChange.CANCEL, TaskSet.OUTSTANDING, 2);

    assertThat(KEYS.drain()).containsExactly("a", "b");
  }

  @Test
  void refusedRetriesDoNotHideTheOthers() {
    KEYS.run("select define_kind('latest', p_exhaustion => 'FAILED')");
    for (String id : List.of("a", "b")) {
      KEYS.admit(KeyedLedger.latest(id));
      KEYS.start();
      KEYS.observe(id, "POISONED");
    }

    assertThat(changeFirst(TaskChange.RETRY, TaskSet.FAILED, 1)).containsExactly(Result.NOT_COPIED);
    assertThat(changeFirst(TaskChange.RETRY, TaskSet.FAILED, 1)).containsExactly(Result.COPIED);
  }

  private static List<Result> changeFirst(TaskChange change, TaskSet state, int limit) {
    TaskFilter filter = TaskFilter.of(state);
    TaskPage page = OPERATOR.tasks().page(filter, null, limit);
    return change(
        change,
        TaskSelection.dependsOnTheRest(change, page)
            ? TaskSelection.first(change, OPERATOR.tasks(), filter, page, limit)
            : page.tasks());
  }

  private static List<Result> change(TaskChange change, List<TaskSummary> tasks) {
    return OPERATOR.change(change, tasks, new Attribution(null, "test")).stream()
        .map(Answer::result)
        .toList();
  }
}
