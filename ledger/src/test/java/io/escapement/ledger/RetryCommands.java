package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;
import static io.escapement.ledger.operations.Attribution.because;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.operations.TaskChange;
import io.escapement.ledger.operations.TaskChange.Result;
import io.escapement.ledger.search.TaskSummary;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

/** Lets tasks of a {@link LedgerDuo} fail. Operators retry them, and change many tasks at once. */
final class RetryCommands implements FeatureCommands {

  private final LedgerDuo duo;
  private final LedgerModel model;
  private final OwnerSession sql;
  private final WorkCommands work;
  private final ApplicationCommands applications;

  RetryCommands(LedgerDuo duo, WorkCommands work, ApplicationCommands applications) {
    this.duo = duo;
    this.model = duo.model;
    this.sql = duo.rows.application;
    this.work = work;
    this.applications = applications;
  }

  @Override
  public void apply(SplittableRandom random) {
    switch (random.nextInt(8)) {
      case 0, 1 -> changeAll(TaskChange.CANCEL, random);
      case 2 -> changeAll(TaskChange.RUN_NOW, random);
      case 3, 4 -> {
        fail(random);
        work.advance(100);
        duo.compareRows();
        fail(random);
        changeAll(TaskChange.RETRY, random);
      }
      default -> {
        fail(random);
        duo.held(random, duo.some(random, 1, t -> t.state == TaskState.FAILED))
            .forEach(seen -> retry(seen, random));
      }
    }
  }

  private void fail(SplittableRandom random) {
    List<ModelTask> tasks =
        duo.some(
            random,
            6,
            t -> model.claims.claimable(WorkFilter.ANY, t) && !model.isRouted(t.intent.asked));
    work.claim(tasks, random);
    work.fail(tasks);
    duo.compareRows();
  }

  private void retry(LedgerDuo.Held seen, SplittableRandom random) {
    ModelTask t = seen.task();
    duo.say("retry " + seen);
    String got =
        duo.answer(
            "select concat_ws(' as ', result, copy_id) from retry(%d, %d)"
                .formatted(duo.id(t), seen.attempt()));
    String expected = model.retry(t, seen.attempt(), () -> numberOfRetry(t));
    boolean runsAgain = expected.equals("COPIED") || expected.equals("ALREADY_COPIED");
    duo.agree(runsAgain ? expected + " as " + t.intent.asked.id() : expected, got);
    if (random.nextBoolean()) {
      applications.decide(4);
    }
    duo.compareRows();
    applications.findOrCancel(t.intent.asked, random.nextInt(3) == 0);
  }

  private long numberOfRetry(ModelTask t) {
    return sql.number(
        "select coalesce(max(id), 0) from enqueued where source = '%s' and event_id = '%s'"
            .formatted(t.intent.asked.source(), t.intent.asked.id()));
  }

  /** Changes a tenant's tasks, which the operator names in any order. */
  private void changeAll(TaskChange change, SplittableRandom random) {
    String tenant = pick(random, LedgerDuo.TENANTS);
    List<ModelTask> tasks = new ArrayList<>(model.tasks());
    tasks.removeIf(
        t ->
            !t.intent.asked.tenant().equals(tenant)
                || model.locks.tasks.contains(t)
                || (t.ended() && change != TaskChange.RETRY));
    Collections.shuffle(tasks, random);
    duo.say("%s all of %s".formatted(change, tasks));
    List<Long> ids = tasks.stream().map(duo::id).toList();
    List<TaskSummary> seen =
        duo.rows.operator.tasks().numbered(ids).stream()
            .sorted(Comparator.comparingLong(summary -> ids.indexOf(summary.task())))
            .toList();
    long before = sql.number("select coalesce(max(id), 0) from operator_action");
    List<TaskChange.Answer> got = duo.rows.operator.change(change, seen, because("model"));
    List<ModelTask> inKeyOrder =
        tasks.stream()
            .sorted(Comparator.comparingLong(t -> model.keys.tasksOfKey(t).indexOf(t)))
            .toList();
    duo.agree(
        inKeyOrder.stream().map(t -> t + " " + change(change, t)).toList(),
        inKeyOrder.stream().map(t -> t + " " + got.get(tasks.indexOf(t)).result()).toList());
    assertThat(
            sql.number(
                "select count(distinct xmin::text) from operator_action where id > " + before))
        .as("transactions, between which a task could start")
        .isLessThan(2);
    assertThatRetriesKeepTheirOrder(
        tasks.stream().filter(t -> got.get(tasks.indexOf(t)).result() == Result.COPIED).toList());
  }

  private void assertThatRetriesKeepTheirOrder(List<ModelTask> retried) {
    for (ModelTask t : retried) {
      List<Long> numbers =
          model.keys.tasksOfKey(t).stream()
              .filter(retried::contains)
              .map(this::numberOfRetry)
              .toList();
      model.coverage.reachIf(numbers.size() > 1, Case.KEY_RETRIED_IN_BULK);
      assertThat(numbers).as("the retries in the key of %s", t).isSorted();
    }
  }

  private Result change(TaskChange change, ModelTask t) {
    model.coverage.reachIf(
        change == TaskChange.CANCEL && model.keys.hasFollowers(t), Case.KEY_CANCELLED_IN_BULK);
    String answer =
        switch (change) {
          case CANCEL -> t.cancel(false);
          case RETRY -> model.retry(t, t.attempt, () -> numberOfRetry(t));
          case RUN_NOW ->
              t.waits() && t.due <= model.now ? "RESCHEDULED" : t.reschedule(t.attempt, model.now);
        };
    return switch (answer) {
      case "CANCELLED", "CANCELLED_UNSTARTED" -> Result.CANCELLED;
      case "REQUESTED" -> Result.CANCEL_REQUESTED;
      case "RESCHEDULED" -> Result.DUE_NOW;
      case "REDRIVEN" -> Result.RETRIED;
      case "COPIED", "ALREADY_COPIED", "NOT_COPIED" -> Result.valueOf(answer);
      default -> Result.CHANGED;
    };
  }
}
