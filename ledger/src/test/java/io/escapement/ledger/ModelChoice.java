package io.escapement.ledger;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.ModelOwners.Application;
import io.escapement.ledger.dispatch.WorkFilter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What one claim of the {@link LedgerModel} could choose from. The choice is partly random, so the
 * model does not predict it, but checks it.
 */
final class ModelChoice {

  private record Lane(String tenant, String kind, String channel) {
    static Lane of(ModelTask t) {
      return new Lane(t.intent.asked.tenant(), t.intent.asked.kind(), t.channel.name());
    }
  }

  /** The tasks that the claim may take. */
  final List<ModelTask> due;

  private final LedgerModel model;
  private final Map<Lane, List<ModelTask>> lanes;
  private final Map<ModelTask, Long> dueTimes = new HashMap<>();

  /** Whether no limit applies, and the claim would lease every due task in its lanes. */
  private final boolean plain;

  /** Call it before the claim changes the model. */
  ModelChoice(
      LedgerModel model,
      @Nullable Application worker,
      WorkFilter work,
      Predicate<ModelTask> wanted) {
    this.model = model;
    List<ModelTask> seen =
        model.tasks().stream()
            .filter(wanted)
            .filter(t -> t.waits() && t.due <= model.now && !t.expired())
            .filter(t -> ModelClaims.serves(work, t) && model.claims.mayClaim(worker, t))
            .toList();
    due = seen.stream().filter(t -> model.claims.claimable(work, t)).toList();
    due.forEach(t -> dueTimes.put(t, t.due));
    lanes = due.stream().collect(groupingBy(Lane::of));
    plain =
        seen.equals(due)
            && due.stream()
                .noneMatch(
                    t ->
                        ModelClaims.lostLeases(t) > 0
                            || model.claims.unwanted(t)
                            || t.keyExpired()
                            || ModelLimits.Target.of(t).anyMatch(model.limits.targets()::contains));
  }

  /**
   * A claim leaves a task only for lack of room, or for a later task of the same lane. Call it
   * after the model has claimed.
   *
   * @param excused the tasks that it need not take
   */
  void assertComplete(List<ModelTask> chosen, boolean full, Predicate<ModelTask> excused) {
    List<ModelTask> left =
        due.stream()
            .filter(t -> !chosen.contains(t) && !excused.test(t) && model.limits.hasRoom(t))
            .toList();
    assertThat(full ? List.of() : left).as("left beside room").isEmpty();
    for (ModelTask t : left) {
      assertThat(lanes.get(Lane.of(t)))
          .as("claimed before %s", t)
          .noneMatch(other -> chosen.contains(other) && dueTimes.get(other) > dueTimes.get(t));
    }
  }

  /** Each lane gets its share of a claim, rounded down, unless it has fewer tasks. */
  void assertFair(List<ModelTask> chosen, int limit) {
    if (!plain) {
      return;
    }
    double total = lanes.keySet().stream().mapToDouble(this::share).sum();
    lanes.forEach(
        (lane, tasks) -> {
          long least = (long) (limit * share(lane) / total - 1e-9);
          model.coverage.reachIf(
              least > 0 && lanes.size() > 1 && due.size() > limit, Case.CLAIM_SHARED);
          assertThat(tasks.stream().filter(chosen::contains).count())
              .as("the share of %s among %s", lane, lanes.keySet())
              .isGreaterThanOrEqualTo(Math.min(least, tasks.size()));
        });
  }

  private double share(Lane lane) {
    return (double) model.budgets.of(lane.tenant).weight()
        / lanes.keySet().stream().filter(other -> other.tenant.equals(lane.tenant)).count();
  }
}
