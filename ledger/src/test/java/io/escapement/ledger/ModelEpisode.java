package io.escapement.ledger;

import io.escapement.ledger.LedgerScript.Feature;
import io.escapement.ledger.ModelCoverage.Case;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** A script that starts on an empty ledger, so that it can be repeated and shrunk. */
record ModelEpisode(LedgerRows rows, Set<Feature> features, List<Long> commands) {

  static final int COMMANDS = 100;
  private static final int MAX_SHRINKING_RUNS = 300;

  /** A disagreement, the cases of the command that has shown it, and the script in words. */
  record Failure(Throwable cause, Set<Case> cases, List<String> log) {}

  static ModelEpisode random(LedgerRows rows, Set<Feature> features, long seed) {
    return new ModelEpisode(rows, features, LedgerScript.random(seed, COMMANDS));
  }

  Optional<Failure> run(ModelCoverage coverage) {
    LedgerScript script = new LedgerScript(rows, features, coverage);
    try {
      script.run(commands);
      return Optional.empty();
    } catch (RuntimeException | AssertionError e) {
      return Optional.of(new Failure(e, Set.copyOf(coverage.unconfirmed), script.log()));
    }
  }

  boolean fails(Predicate<Failure> how) {
    return run(new ModelCoverage()).filter(how).isPresent();
  }

  /** The shortest script that it finds to fail in this way, in words. */
  String explain(Predicate<Failure> how) {
    ModelEpisode smallest = shrink(how);
    return "with %s, %d commands suffice: %s%n%s"
        .formatted(
            features,
            smallest.commands.size(),
            smallest.commands,
            smallest
                .run(new ModelCoverage())
                .map(failure -> String.join("\n", failure.log) + "\n" + failure.cause.getMessage())
                .orElse("it does not fail when it is run again"));
  }

  /** Leaves out ever smaller parts while the rest goes on failing. */
  private ModelEpisode shrink(Predicate<Failure> how) {
    ModelEpisode smallest = this;
    int runs = 0;
    for (int part = commands.size() / 2; part > 0; part /= 2) {
      for (int from = 0;
          from + part <= smallest.commands.size() && runs < MAX_SHRINKING_RUNS;
          runs++) {
        List<Long> rest = new ArrayList<>(smallest.commands);
        rest.subList(from, from + part).clear();
        ModelEpisode without = new ModelEpisode(rows, features, rest);
        if (without.fails(how)) {
          smallest = without;
        } else {
          from += part;
        }
      }
    }
    return smallest;
  }
}
