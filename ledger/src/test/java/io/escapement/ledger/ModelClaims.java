package io.escapement.ledger;

import static io.escapement.ledger.LedgerModel.NONE;
import static io.escapement.ledger.LedgerModel.ago;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.ModelOwners.Application;
import io.escapement.ledger.dispatch.WorkFilter;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Which tasks of the {@link LedgerModel} a claim gets, and which the sweep takes back. */
final class ModelClaims {

  private final LedgerModel model;

  ModelClaims(LedgerModel model) {
    this.model = model;
  }

  boolean paused(ModelTask t) {
    return model.pauses.contains("queue " + t.queue)
        || model.pauses.contains("kind " + t.intent.asked.kind())
        || model.pauses.contains("channel " + t.channel.name())
        || model.pauses.contains("tenant " + t.intent.asked.tenant());
  }

  static boolean serves(WorkFilter work, ModelTask t) {
    return (work.channels() == null || work.channels().contains(t.channel.name()))
        && (work.kinds() == null
            || work.kinds().contains(t.intent.asked.kind())
            || (work.channels() != null && t.channel.contract() != Contract.TRANSACTIONAL));
  }

  boolean claimable(WorkFilter work, ModelTask t) {
    return t.waits()
        && t.due <= model.now
        && serves(work, t)
        && !paused(t)
        && !isHeld(t)
        && !model.locks.tasks.contains(t);
  }

  boolean mayClaim(@Nullable Application worker, ModelTask t) {
    return model.owners.rights(worker, t.intent.asked.kind()).claim();
  }

  private boolean isHeld(ModelTask t) {
    return model.schedules.values().stream().anyMatch(schedule -> schedule.holds(t));
  }

  /** Answers for the tasks as they were when the claim began. */
  List<String> claim(
      @Nullable Application worker, String owner, WorkFilter work, List<ModelTask> wanted) {
    List<ModelTask> claimable = wanted.stream().filter(t -> claimable(work, t)).toList();
    return wanted.stream().map(t -> claim(worker, owner, t, claimable.contains(t))).toList();
  }

  private String claim(@Nullable Application worker, String owner, ModelTask t, boolean claimable) {
    if (worker != null) {
      String kind = t.intent.asked.kind();
      if (!mayClaim(worker, t)) {
        model.coverage.reachIf(
            claimable && kind.startsWith(worker.word()), Case.PREFIX_GAVE_NO_RIGHT);
        return t.label + " NOT_CLAIMABLE";
      }
      model.coverage.reachIf(claimable && !model.limits.hasRoom(t), Case.APPLICATION_LIMITED);
      model.coverage.reachIf(
          claimable && model.limits.hasRoom(t) && model.owners.of(kind) != worker,
          Case.CLAIMED_WITH_A_GRANT);
    }

    if (t.waits() && t.due > model.now) {
      return t.label + " NOT_DUE " + ago(t.due, model.now);
    }
    if (!claimable) {
      return t.label + (t.waits() && paused(t) ? " PAUSED" : " NOT_CLAIMABLE");
    }
    String unfit =
        unwanted(t)
            ? "PREFERENCE_OFF"
            : t.expired() ? "TTL_EXPIRED" : t.keyExpired() ? "KEY_EXPIRED" : null;
    if (unfit != null) {
      t.transition(unfit, NONE);
      return t.label + " SETTLED " + t.state;
    }
    return model.limits.take(t) ? t.claim(owner) + " to " + address(t) : t.label + " LIMITED";
  }

  boolean unwanted(ModelTask t) {
    Asked a = t.intent.asked;
    return model.isRouted(a)
        && !model.wants(a.tenant(), String.valueOf(a.subject()), t.channel.name());
  }

  private @Nullable String address(ModelTask t) {
    Asked a = t.intent.asked;
    Preference p = model.preferences.get(a.tenant() + "|" + a.subject() + "|" + t.channel.name());
    return model.isRouted(a) && p != null ? p.address() : null;
  }

  /** The sweep; answers with what waits again. */
  List<String> reclaim(String queue) {
    return reclaim(queue, t -> true).stream()
        .filter(ModelTask::waits)
        .map(t -> t.label + " " + ago(t.due, model.now))
        .toList();
  }

  /** Ends the expired leases and tasks among some, and returns these tasks. */
  List<ModelTask> reclaim(String queue, Predicate<ModelTask> own) {
    List<ModelTask> over =
        model.tasks().stream()
            .filter(t -> t.queue.equals(queue) && own.test(t) && !model.locks.tasks.contains(t))
            .filter(
                t ->
                    t.state == TaskState.CLAIMED
                        ? t.leaseUntil <= model.now
                        : t.waits() && t.expired())
            .toList();
    for (ModelTask t : over) {
      String seen =
          t.state == TaskState.CLAIMED
              ? "LEASE_EXPIRED"
              : unwanted(t) ? "PREFERENCE_OFF" : "TTL_EXPIRED";
      t.transition(seen, NONE);
    }
    return over;
  }

  /** How many of its leases in a row have expired since a handler or call last reported. */
  static int lostLeases(ModelTask t) {
    int lost = 0;
    for (ModelTask.Attempt a : t.attempts.reversed()) {
      String outcome = a.late.equals("-") ? a.outcome : a.late;
      if (outcome.equals("LEASE_EXPIRED")) {
        lost++;
      } else if (List.of("RUN", "SEND").contains(a.action) && !outcome.equals("RELEASED")) {
        break;
      }
    }
    return lost;
  }

  /** Whether a worker takes it only while it has no other such task. */
  static boolean isIsolated(ModelTask t) {
    return lostLeases(t) > (t.tries > 1 ? 1 : 0);
  }
}
