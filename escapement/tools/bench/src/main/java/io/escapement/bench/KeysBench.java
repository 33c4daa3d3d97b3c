package io.escapement.bench;

import io.escapement.bench.sql.BareLoop;
import io.escapement.config.Key.Group;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
    name = "keys",
    description = {
      "Tasks per second from the requests topic to the outcomes topic. The requests of a key are"
          + " sent in a row, so most of them wait for a predecessor.",
      "  ordered    many keys with a few tasks each",
      "  unordered  the same requests, for a kind without keys",
      "  blocked    the same as unordered, beside a backlog behind a quarantined task",
      "  one key    steps per second of a single key; measured once"
    })
final class KeysBench extends BenchCommand {

  private enum Work {
    ordered,
    unordered,
    blocked
  }

  private static final String ORDERED_KIND = NumberedBenchHandler.PREFIX + 0;
  private static final String UNORDERED_KIND = NumberedBenchHandler.PREFIX + 1;
  private static final String BLOCKED_KEY = "blocked";

  private final Amount keys = amount("--keys", 10_000, 30, "Number of keys.");
  private final Amount perKey = amount("--per-key", 3, 3, "Tasks of each key.");
  private final Amount warmUp =
      amount("--warm-up", 10_000, 10, "Tasks of the warm-up, both ordered and unordered.");
  private final Amount backlog = amount("--backlog", 200_000, 200, "Tasks behind the blocked key.");
  private final Amount steps = amount("--steps", 200, 10, "Tasks of the single key.");
  private final Amount tenants = tenants();
  private final Amount payload = payload();

  private final Figures figures = new Figures("keys");

  KeysBench() {
    super(Group.LEDGER, Group.KAFKA, Group.INGEST, Group.RELAY, Group.DISPATCHER);
  }

  @Override
  Figures measure(BenchRun run) {
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(tenants.value());
      instance.operate("select escapement.set_key_mode(?, 'ORDERED')", ORDERED_KIND);
      try (RunningPipeline pipeline = new RunningPipeline(instance, 1, isQuick())) {
        run.print("warm-up");
        pipeline.perSecond(shape(instance, false), warmUp.value(), perKey.value(), false);
        pipeline.perSecond(shape(instance, true), warmUp.value(), perKey.value(), true);
        double rate = pipeline.perSecond(shape(instance, true), steps.value(), steps.value(), true);
        figures.add("one key", "steps_per_s", run.printRate("one key", rate), "tasks/s");
        compare(run, instance, pipeline);
        instance.requireConsistent();
      }
    }
    return figures;
  }

  private BareLoop.Shape shape(BenchInstance instance, boolean ordered) {
    return instance.shape(
        ordered ? ORDERED_KIND : UNORDERED_KIND, tenants.value(), payload.value());
  }

  private void compare(BenchRun run, BenchInstance instance, RunningPipeline pipeline) {
    BareLoop.Shape keyed = shape(instance, true);
    instance.database().blockKey(keyed, BLOCKED_KEY);
    HeldBacklog followers =
        new HeldBacklog(
            instance,
            ORDERED_KIND,
            () -> instance.database().loadFollowers(keyed, BLOCKED_KEY, backlog.value()));
    int tasks = Math.multiplyExact(keys.value(), perKey.value());
    inTurns(
        run,
        List.of(Work.values()),
        work -> {
          followers.prepareRound(work == Work.blocked);
          boolean ordered = work == Work.ordered;
          double rate =
              pipeline.perSecond(shape(instance, ordered), tasks, perKey.value(), ordered);
          figures.add(work.name(), "tasks_per_s", rate, "tasks/s");
          return run.printRate(work.name(), rate);
        },
        rates -> {
          figures.addRatio(rates, Work.ordered, Work.unordered);
          figures.addRatio(rates, Work.blocked, Work.unordered);
        });
  }
}
