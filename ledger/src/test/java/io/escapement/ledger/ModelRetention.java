package io.escapement.ledger;

import static io.escapement.ledger.LedgerModel.NONE;
import static io.escapement.ledger.LedgerModel.WINDOW_TICKS;

import io.escapement.ledger.LedgerModel.Intent;
import io.escapement.ledger.ModelCoverage.Case;
import java.util.ArrayList;
import java.util.List;

/** Which requests the {@link LedgerModel} forgets. */
final class ModelRetention {

  private static final int HOUR_TICKS = 6;

  private final LedgerModel model;

  ModelRetention(LedgerModel model) {
    this.model = model;
  }

  /** What ended before the window, if nobody has asked for it for an hour longer. */
  List<Intent> forgettable() {
    return model.intents.values().stream()
        .filter(i -> isOld(i) && !endedLately(i))
        .filter(
            i -> i.sources.stream().noneMatch(source -> isInUse(source + "|" + i.asked.id(), i)))
        .toList();
  }

  private boolean isOld(Intent i) {
    return Math.max(i.acceptedAt, i.lastIssued) <= model.now - WINDOW_TICKS - HOUR_TICKS
        && i.tasks.stream().allMatch(ModelTask::ended);
  }

  private boolean endedLately(Intent i) {
    return i.tasks.stream().anyMatch(t -> t.endedAt > model.now - WINDOW_TICKS);
  }

  String retire() {
    List<Intent> old = new ArrayList<>(forgettable());
    boolean skipped = old.removeIf(i -> i.tasks.stream().anyMatch(model.locks.tasks::contains));
    model.coverage.reachIf(skipped, Case.LOCKED_TASK_NOT_FORGOTTEN);
    model.coverage.reachIf(
        model.intents.values().stream().anyMatch(i -> isOld(i) && endedLately(i)),
        Case.KEPT_FOR_ITS_LATE_END);
    model.coverage.reachIf(old.stream().anyMatch(i -> !i.retried.isEmpty()), Case.RETRY_FORGOTTEN);
    model.intents.values().removeAll(old);
    old.forEach(i -> model.keys.forget(i.allTasks()));
    int tasks = old.stream().mapToInt(i -> i.allTasks().size()).sum();
    return old.size() + " intents, " + tasks + " tasks";
  }

  /** Notifications for other recipients can have the same source and id. */
  private boolean isInUse(String name, Intent i) {
    return model.enqueuedRequests().stream().anyMatch(a -> a.isNamed(name))
        || (model.cancelledAt.getOrDefault(name, NONE) > model.now - WINDOW_TICKS
            && i.tasks.stream().anyMatch(t -> t.state == TaskState.CANCELLED));
  }
}
