package io.escapement.ledger;

import io.escapement.ledger.ModelCoverage.Case;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The limits over all dispatchers of the {@link LedgerModel}. */
final class ModelLimits {

  /**
   * Tokens are counted in sixths, so a rate's period must divide six ticks. What the real clock
   * adds during a script is then too little to complete a token.
   */
  private static final int TOKEN = 6;

  /** So many claims per so many ticks. */
  record Rate(int claims, int per, int burst) {}

  record Limit(@Nullable Integer concurrency, @Nullable Rate rate) {}

  /** A kind, channel or tenant. */
  record Target(String scope, String name) {
    static Stream<Target> of(ModelTask t) {
      return Stream.of(
          new Target("kind", t.intent.asked.kind()),
          new Target("channel", t.channel.name()),
          new Target("tenant", t.intent.asked.tenant()));
    }

    @Override
    public String toString() {
      return scope + " " + name;
    }
  }

  private final LedgerModel model;
  private final Map<Target, Limit> limits = new TreeMap<>(Comparator.comparing(Target::toString));

  /** Of the limits with a rate. */
  private final Map<Target, Long> tokens = new HashMap<>();

  ModelLimits(LedgerModel model) {
    this.model = model;
  }

  List<Target> targets() {
    return List.copyOf(limits.keySet());
  }

  /** A new rate has all its tokens; a changed one gets none. */
  String set(Target target, Limit limit) {
    Limit old = limits.put(target, limit);
    Rate rate = limit.rate;
    if (rate == null) {
      tokens.remove(target);
    } else {
      tokens.merge(target, (long) rate.burst * TOKEN, Math::min);
    }
    return old == null ? "CREATED" : old.equals(limit) ? "UNCHANGED" : "CHANGED";
  }

  String clear(Target target) {
    tokens.remove(target);
    return limits.remove(target) == null ? "NOT_LIMITED" : "CLEARED";
  }

  void pass(long ticks) {
    limits.forEach(
        (target, limit) -> {
          Rate rate = limit.rate;
          if (rate != null) {
            long added = ticks * rate.claims * TOKEN / rate.per;
            tokens.merge(
                target, added, (had, more) -> Math.min(had + more, (long) rate.burst * TOKEN));
          }
        });
  }

  boolean hasRoom(ModelTask t) {
    return Target.of(t).allMatch(target -> hasPermit(target) && hasToken(target));
  }

  /** Takes from all limits of a task that is about to be claimed, or from none. */
  boolean take(ModelTask t) {
    if (!hasRoom(t)) {
      boolean permits = Target.of(t).allMatch(this::hasPermit);
      model.coverage.reach(permits ? Case.LIMITED_BY_RATE : Case.LIMITED_BY_CONCURRENCY);
      return false;
    }
    model.coverage.reachIf(
        Target.of(t).anyMatch(this::isFullWithDeadWorkers), Case.PERMIT_OF_A_DEAD_WORKER_TAKEN);
    Target.of(t).forEach(target -> tokens.computeIfPresent(target, (same, had) -> had - TOKEN));
    return true;
  }

  private boolean hasPermit(Target target) {
    Limit limit = limits.get(target);
    return limit == null || limit.concurrency == null || running(target) < limit.concurrency;
  }

  private boolean isFullWithDeadWorkers(Target target) {
    Limit limit = limits.get(target);
    return limit != null
        && limit.concurrency != null
        && claimed(target).count() >= limit.concurrency;
  }

  private boolean hasToken(Target target) {
    Long had = tokens.get(target);
    return had == null || had >= TOKEN;
  }

  private long running(Target target) {
    return claimed(target).filter(t -> t.leaseUntil > model.now).count();
  }

  private Stream<ModelTask> claimed(Target target) {
    return model.tasks().stream().filter(t -> t.runs() && Target.of(t).anyMatch(target::equals));
  }

  void addLines(List<String> lines) {
    limits.forEach(
        (target, limit) ->
            lines.add(
                "limit %s running %s, sixths of tokens %s"
                    .formatted(
                        target,
                        limit.concurrency == null ? "-" : running(target),
                        tokens.containsKey(target) ? tokens.get(target) : "-")));
  }
}
