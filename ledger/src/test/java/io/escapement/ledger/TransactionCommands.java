package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;
import static io.escapement.ledger.LedgerModel.NONE;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.ModelOwners.Application;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An application keeps a transaction open during other commands of a {@link LedgerDuo}, and then
 * rolls it back. Commands leave out only what {@link ModelLocks} names. Any other that waits for
 * the transaction fails with a lock timeout.
 */
final class TransactionCommands implements FeatureCommands {

  private final LedgerDuo duo;
  private final LedgerModel model;
  private final ModelLocks locks;
  private final WorkCommands work;
  private final OperatorCommands operators;
  private final Consumer<SplittableRandom> anyCommand;

  TransactionCommands(
      LedgerDuo duo,
      WorkCommands work,
      OperatorCommands operators,
      Consumer<SplittableRandom> anyCommand) {
    this.duo = duo;
    this.model = duo.model;
    this.locks = model.locks;
    this.work = work;
    this.operators = operators;
    this.anyCommand = anyCommand;
  }

  @Override
  public void apply(SplittableRandom random) {
    if (locks.open) {
      return;
    }
    Application application =
        model.owners.applications.isEmpty() ? null : pick(random, model.owners.applications);
    Runnable others = () -> runOthers(random);
    switch (random.nextInt(10)) {
      case 0, 1 -> hold(application, idleClaim(), others);
      case 2 -> hold(null, "enqueue('/s0', 'open', 'push', 'v', 'a', p_subject => 'u')", others);
      case 3 -> {
        locks.declarer = application;
        hold(
            application,
            "declare_kind('%s', 'open', 'default')"
                .formatted(application == null ? "/s0" : application.source()),
            others);
      }
      case 4 -> {
        locks.schedule = "y";
        hold(null, "pause_schedule('%s', 'y')".formatted(ModelSchedule.SOURCE), others);
      }
      case 5, 6 -> replaceLocked(random);
      default -> holdRequest(random, others);
    }
  }

  private String idleClaim() {
    return duo.rows.isReleased
        ? "claim_due('idle', 'empty', null, null, 10)"
        : "internal_worker_tasks('idle', 'empty', 10, null)";
  }

  private void runOthers(SplittableRandom random) {
    work.advance(100);
    duo.compareRows();
    operators.retire(random);
    for (int n = 0; n < 2; n++) {
      duo.compareRows();
      anyCommand.accept(random);
    }
  }

  private void holdRequest(SplittableRandom random, Runnable others) {
    List<Asked> known =
        new ArrayList<>(model.retention.forgettable().stream().map(i -> i.asked).toList());
    if (known.isEmpty()) {
      known.addAll(model.enqueuedRequests());
      model.intents.values().forEach(i -> known.add(i.asked));
    }
    known.removeIf(this::mayBeDropped);
    if (!known.isEmpty()) {
      Asked a = pick(random, known);
      locks.request = a.name();
      model.tasksOf(a.name()).stream().filter(t -> !t.marked()).forEach(locks.tasks::add);
      hold(null, cancellation(a), others);
    }
  }

  /** Whether its key or its schedule may cancel it, which has to wait for the lock. */
  private boolean mayBeDropped(Asked a) {
    return model.undecided(a.name()).stream().anyMatch(e -> e.schedule != null)
        || model.tasksOf(a.name()).stream()
            .anyMatch(
                t -> model.keys.canBeReplaced(t) || (t.intent.schedule != null && t.attempt == 0));
  }

  /** The model knows nothing of this lock: afterwards, the rows must be the same as without it. */
  private void replaceLocked(SplittableRandom random) {
    work.advance(100);
    if (model.tasks().stream().noneMatch(model.keys::canBeReplaced)) {
      work.admit(
          List.of(
              model.asked(
                  "/s0", "r" + model.moment, pick(random, LedgerDuo.TENANTS), "push", "u")));
    }
    duo.compareRows();
    for (ModelTask t : duo.some(random, 1, model.keys::canBeReplaced)) {
      Asked old = t.intent.asked;
      // A locked task counts in the budget until it is free.
      if (model.budgets.hasRoom(old.tenant(), new ModelBudgets.Size(3, 3))
          && !model.isRouted(old)
          && model.keys.canBeReplaced(t)) {
        hold(null, cancellation(old), () -> sendReplacements(old, random));
        model.coverage.reachIf(t.ended(), Case.LOCKED_TASK_REPLACED);
        duo.say("advance keys");
        duo.rows.advanceKeys(100);
        model.keys.advance();
      }
    }
  }

  private void sendReplacements(Asked old, SplittableRandom random) {
    for (int n = 0; n < 3; n++) {
      Asked a = model.asked("/s0", "r" + model.moment, old.tenant(), old.kind(), old.subject());
      work.admit(List.of(a.at(model.now - pick(random, List.of(0, 0, 6)), model.moment, NONE)));
      duo.readRows();
      if (random.nextBoolean()) {
        operators.cancel(a.name(), false);
      }
    }
  }

  private static String cancellation(Asked a) {
    return "cancel('%s', '%s')".formatted(a.source(), a.id());
  }

  private void hold(@Nullable Application application, String call, Runnable meanwhile) {
    duo.say("a transaction stays open after " + call);
    locks.open = true;
    try {
      duo.rows.blocker.run(
          "begin; "
              + LedgerDuo.as(application, "select " + call)
              + "; set local idle_in_transaction_session_timeout = 0");
      meanwhile.run();
      duo.say("it is rolled back");
    } finally {
      duo.rows.blocker.run("rollback");
      locks.release();
    }
  }
}
