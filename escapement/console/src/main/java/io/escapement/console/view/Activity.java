package io.escapement.console.view;

import io.escapement.ledger.search.TaskSet;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The totals by minute of the last hour or day, in the steps of its charts.
 *
 * @param kind null for all kinds
 */
public record Activity(Range range, @Nullable String kind, List<Step> steps) {

  /** What the charts cover. The last step is the one that is running. */
  public enum Range {
    HOUR(Duration.ofMinutes(1), 60, "minute", "hour"),
    DAY(Duration.ofMinutes(15), 96, "15 minutes", "24 hours");

    private final Duration step;
    private final int steps;
    private final String stepWords;
    private final String words;

    Range(Duration step, int steps, String stepWords, String words) {
      this.step = step;
      this.steps = steps;
      this.stepWords = stepWords;
      this.words = words;
    }

    public Instant start(Instant now) {
      long seconds = step.toSeconds();
      return Instant.ofEpochSecond((now.getEpochSecond() / seconds + 1 - steps) * seconds);
    }
  }

  /**
   * The totals of one bar.
   *
   * @param due the largest sample; -1 if there is none
   */
  public record Step(
      Instant at,
      long done,
      long failures,
      long due,
      long claims,
      long meanLateMillis,
      long maxLateMillis) {}

  private static final int TICKS = 4;

  public static Activity of(
      Range range, @Nullable String kind, List<Rows.Minute> minutes, Instant now) {
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < range.steps; i++) {
      Instant from = range.start(now).plus(range.step.multipliedBy(i));
      Instant to = from.plus(range.step);
      steps.add(
          sum(
              from,
              minutes.stream()
                  .filter(m -> !m.at().isBefore(from) && m.at().isBefore(to))
                  .toList()));
    }
    return new Activity(range, kind, steps);
  }

  private static Step sum(Instant at, List<Rows.Minute> minutes) {
    long done = 0;
    long failures = 0;
    long due = -1;
    long claims = 0;
    double late = 0;
    double maxLate = 0;
    for (Rows.Minute minute : minutes) {
      Long sample = minute.due();
      done += minute.done();
      failures += minute.failures();
      due = sample == null ? due : Math.max(due, sample);
      claims += minute.claims();
      late += minute.claims() * minute.meanLateMillis();
      maxLate = Math.max(maxLate, minute.maxLateMillis());
    }
    return new Step(
        at,
        done,
        failures,
        due,
        claims,
        Math.round(late / Math.max(1, claims)),
        Math.round(maxLate));
  }

  /** The labels of the time axis, at equal distances from its start to its end. */
  public List<Instant> ticks() {
    Duration distance = range.step.multipliedBy(range.steps).dividedBy(TICKS);
    return IntStream.rangeClosed(0, TICKS)
        .mapToObj(i -> steps.getFirst().at().plus(distance.multipliedBy(i)))
        .toList();
  }

  /** The charts; {@code dueNow} is newer than the last sample. */
  public List<Chart> charts(long dueNow) {
    String total = "in the last " + range.words;
    long claims = steps.stream().mapToLong(Step::claims).sum();
    double late = steps.stream().mapToDouble(s -> (double) s.claims() * s.meanLateMillis()).sum();
    long maxLate = steps.stream().mapToLong(Step::maxLateMillis).max().orElse(0);
    return List.of(
        Chart.ofCounts(
            "Done per " + range.stepWords,
            "done",
            Display.number(steps.stream().mapToLong(Step::done).sum()),
            total,
            Links.tasks(TaskSet.DONE, "kind", kind),
            steps,
            Step::done),
        Chart.ofCounts(
            "Failed attempts per " + range.stepWords,
            "failed",
            Display.number(steps.stream().mapToLong(Step::failures).sum()),
            total,
            "/failures",
            steps,
            Step::failures),
        Chart.ofCounts(
            "Backlog",
            "backlog",
            Display.number(dueNow),
            "due now",
            Links.tasks(TaskSet.DUE, "kind", kind),
            steps,
            Step::due),
        Chart.ofLateness(
            claims == 0 ? "–" : Display.millis(Math.round(late / claims)),
            claims == 0 ? "no attempts" : "mean (solid); maximum " + Display.millis(maxLate),
            Links.url("/work", "filter", kind),
            steps));
  }
}
