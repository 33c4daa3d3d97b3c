package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;

import io.escapement.ledger.ModelLimits.Limit;
import io.escapement.ledger.ModelLimits.Rate;
import io.escapement.ledger.ModelLimits.Target;
import java.util.List;
import java.util.SplittableRandom;

/** Sets and clears the dispatch limits of a {@link LedgerDuo}, and claims against them. */
final class LimitCommands implements FeatureCommands {

  private final LedgerDuo duo;
  private final ModelLimits limits;
  private final WorkCommands work;

  LimitCommands(LedgerDuo duo, WorkCommands work) {
    this.duo = duo;
    this.limits = duo.model.limits;
    this.work = work;
  }

  @Override
  public void begin() {
    set(new Target("channel", "local"), new Limit(1, null));
    set(new Target("channel", "mail"), new Limit(2, null));
    set(new Target("kind", "note"), new Limit(null, new Rate(1, 2, 1)));
    set(new Target("channel", "push"), new Limit(null, new Rate(1, 3, 1)));
  }

  @Override
  public void apply(SplittableRandom random) {
    switch (random.nextInt(10)) {
      case 0, 1, 2 -> targets(random).forEach(target -> set(target, limit(random)));
      case 3 -> targets(random).forEach(this::clear);
      case 4, 5 -> work.admit(random);
      case 6 -> {
        // The workers die, and nobody reclaims their tasks.
        duo.pass(4);
        work.claim(duo.some(random, 6, t -> t.waits() && t.due <= duo.model.now), random);
      }

      default -> work.claim(duo.some(random, 6, ModelTask::waits), random);
    }
  }

  /** One that has a limit, or one of a task; none if there is no task. */
  private List<Target> targets(SplittableRandom random) {
    if (!limits.targets().isEmpty() && random.nextBoolean()) {
      return List.of(pick(random, limits.targets()));
    }
    return duo.some(random, 1, t -> !t.ended()).stream()
        .map(t -> pick(random, Target.of(t).toList()))
        .toList();
  }

  private static Limit limit(SplittableRandom random) {
    int concurrency = 1 + random.nextInt(3);
    Rate rate = new Rate(1 + random.nextInt(2), 1 + random.nextInt(3), 1 + random.nextInt(3));
    return pick(
        random,
        List.of(new Limit(concurrency, null), new Limit(null, rate), new Limit(concurrency, rate)));
  }

  private void set(Target target, Limit limit) {
    duo.say("give %s %s".formatted(target, limit));
    Rate rate = limit.rate();
    String rateArguments =
        rate == null
            ? "null"
            : "%d, '%s', %d".formatted(rate.claims(), LedgerDuo.ticks(rate.per()), rate.burst());
    duo.agree(
        limits.set(target, limit),
        duo.answer(
            "select set_dispatch_limit('%s', '%s', %s, %s)"
                .formatted(target.scope(), target.name(), limit.concurrency(), rateArguments)));
  }

  private void clear(Target target) {
    duo.say("clear the limit of " + target);
    duo.agree(
        limits.clear(target),
        duo.answer(
            "select clear_dispatch_limit('%s', '%s')".formatted(target.scope(), target.name())));
  }
}
