package io.escapement.bench;

import io.escapement.bench.RunningPipeline.Round;
import io.escapement.bench.sql.BareLoop;
import io.escapement.bench.sql.BenchDatabase;
import io.escapement.config.Key.Group;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;

@Command(
    name = "schedules",
    description = {
      "Time until the last of many schedules that are due at the same instant has started, compared"
          + " with as many ordinary timers.",
      "The schedules are hourly, in six time zones. Their clock is put forward to a few seconds"
          + " before each hour. Timers are sent as long before they are due."
    })
final class SchedulesBench extends BenchCommand {

  private enum Trigger {
    timers,
    schedules
  }

  private static final List<String> ZONES =
      List.of(
          "UTC",
          "Europe/Berlin",
          "America/New_York",
          "Asia/Kolkata",
          "Asia/Kathmandu",
          "Australia/Adelaide");

  /** A schedule's name is this and its number. */
  private static final String PREFIX = "schedule-";

  /** A round is due after this time, plus its number of timers divided by the rate below. */
  private static final Duration LEAD = Duration.ofSeconds(2);

  private static final int TIMERS_PER_SECOND = 2_500;

  private final Amount schedules =
      amount("--schedules", 10_000, 60, "Number of schedules, and of timers.");
  private final Amount tenants = tenants();
  private final Amount payload = payload();

  private final Figures figures = new Figures("schedules");

  /** By the schedules' clock. */
  private Instant lastHour = Instant.EPOCH;

  SchedulesBench() {
    super(Group.LEDGER, Group.KAFKA, Group.INGEST, Group.RELAY, Group.DISPATCHER);
  }

  @Override
  Figures measure(BenchRun run) {
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(tenants.value());
      define(instance);
      try (RunningPipeline pipeline = new RunningPipeline(instance, 1, isQuick())) {
        run.print("warm-up");
        pipeline.perSecond(shape(instance), schedules.value(), 1, false);
        fireSchedules(instance, pipeline);
        inTurns(
            run,
            List.of(Trigger.values()),
            trigger -> millis(run, instance, pipeline, trigger),
            millis -> figures.addRatio(millis, Trigger.schedules, Trigger.timers));
        instance.requireConsistent();
      }
    }
    return figures;
  }

  private Duration lead() {
    return LEAD.plusSeconds(schedules.value() / TIMERS_PER_SECOND);
  }

  private BareLoop.Shape shape(BenchInstance instance) {
    return instance.shape(BenchHandler.KIND, tenants.value(), payload.value());
  }

  private void define(BenchInstance instance) {
    BenchDatabase database = instance.database();
    // Just after a full hour, so that none is due while the others are defined.
    lastHour = database.clock().truncatedTo(ChronoUnit.HOURS).plus(Duration.ofHours(1));
    database.setScheduleClock(lastHour, LEAD.negated());
    database.defineHourly(shape(instance), PREFIX, ZONES, schedules.value());
  }

  private double millis(
      BenchRun run, BenchInstance instance, RunningPipeline pipeline, Trigger trigger) {
    instance.database().vacuum();
    Duration time =
        switch (trigger) {
          case timers -> fireTimers(run, instance, pipeline);
          case schedules -> fireSchedules(instance, pipeline);
        };
    double millis = time.toNanos() / 1e6;
    figures.add(trigger.name(), "last_start_ms", millis, "ms");
    run.print("  %s: the last started after %.0f ms", trigger, millis);
    return millis;
  }

  private Duration fireSchedules(BenchInstance instance, RunningPipeline pipeline) {
    lastHour = lastHour.plus(Duration.ofHours(1));
    String occurrence = "/" + lastHour;
    List<String> ids =
        IntStream.range(0, schedules.value()).mapToObj(n -> PREFIX + n + occurrence).toList();
    Round round = pipeline.expect(BenchHandler.KIND, ids, occurrence);
    Instant due = instance.database().setScheduleClock(lastHour, lead());
    return round.finish().untilLastClaim(due);
  }

  /** A round whose timers were not all relayed before they were due is repeated with more time. */
  private Duration fireTimers(BenchRun run, BenchInstance instance, RunningPipeline pipeline) {
    List<String> hints = List.of(instance.names().dispatch("default"));
    Duration lead = lead();
    while (true) {
      long relayed = instance.topics().ends(hints) + schedules.value();
      Instant due = instance.database().clock().plus(lead);
      Round round = pipeline.send(shape(instance), schedules.value(), 1, due);
      instance.await("the timers' hints", () -> instance.topics().ends(hints) >= relayed);
      boolean inTime = instance.database().clock().isBefore(due);
      Duration time = round.finish().untilLastClaim(due);
      if (inTime) {
        return time;
      }
      run.print("  creating the timers took more than %d s; trying again", lead.toSeconds());
      lead = lead.multipliedBy(2);
    }
  }
}
