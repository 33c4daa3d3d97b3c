package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** Gives a {@link LatencyProgram} its jobs, and collects their times. Not thread-safe. */
final class LatencyTurn {

  private static final int DIGITS = 3;
  private static final int SHORTEST_TASK_MILLIS = 200;
  private static final int LONGEST_TASK_MILLIS = 400;

  private final BenchRun run;
  private final BenchInstance instance;
  private final LatencyProgram program;
  private int jobs;

  LatencyTurn(BenchRun run, BenchInstance instance, LatencyProgram program) {
    this.run = run;
    this.instance = instance;
    this.program = program;
  }

  /**
   * The nanoseconds from the commit to the handler. A pause between two jobs is between half and
   * one and a half times the mean, so that jobs don't keep step with polls.
   */
  Histogram starts(int perSecond, int count) {
    long period = BenchRun.periodNanos(perSecond);
    long nextNanos = System.nanoTime();
    for (int i = 0; i < count; i++) {
      program.run(++jobs, 0);
      nextNanos += period / 2 + ThreadLocalRandom.current().nextLong(period);
      run.sleep(Duration.ofNanos(nextNanos - System.nanoTime()));
    }
    return collect(count);
  }

  /** The nanoseconds from a handler's end until its result is returned, for one job at a time. */
  Histogram results(int count) {
    Histogram all = new Histogram(DIGITS);
    for (int i = 0; i < count; i++) {
      run.requireWanted();
      program.run(
          ++jobs, ThreadLocalRandom.current().nextInt(SHORTEST_TASK_MILLIS, LONGEST_TASK_MILLIS));
      all.add(collect(1));
    }
    return all;
  }

  /** Lets the program wait for the results of short jobs, so that this code is compiled too. */
  void warmUpResults(Duration time) {
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos < time.toNanos()) {
      run.requireWanted();
      program.run(++jobs, 1);
      var _ = collect(1);
    }
  }

  private Histogram collect(int count) {
    List<Long> micros = new ArrayList<>();
    instance.await(
        count + " handlers",
        () -> {
          micros.addAll(program.takeMicros());
          return micros.size() >= count;
        });
    if (micros.size() > count) {
      throw new CommandFailure(micros.size() + " handlers ran for " + count + " jobs");
    }
    Histogram nanos = new Histogram(DIGITS);
    micros.forEach(one -> nanos.recordValue(TimeUnit.MICROSECONDS.toNanos(one)));
    return nanos;
  }
}
