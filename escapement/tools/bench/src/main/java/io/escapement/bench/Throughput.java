package io.escapement.bench;

import java.util.ArrayList;
import java.util.List;

/** Measures a rate without the first and the last 5 % of the work. Not thread-safe. */
final class Throughput {

  private static final double FROM = 0.05;
  private static final double TO = 0.95;

  private record Sample(long nanos, long done) {}

  private final List<Sample> samples = new ArrayList<>();

  Throughput() {
    note(0);
  }

  /** Records how much is done now. */
  void note(long done) {
    if (samples.isEmpty() || samples.getLast().done() != done) {
      samples.add(new Sample(System.nanoTime(), done));
    }
  }

  double perSecond(long total) {
    return perSecond(0, total);
  }

  /** Leaves out a warm-up. */
  double perSecond(long warmUp, long total) {
    Sample first = atLeast(warmUp + (total - warmUp) * FROM);
    Sample last = atLeast(warmUp + (total - warmUp) * TO);
    if (last.nanos() == first.nanos()) {
      // Too little work for separate samples.
      first = samples.getFirst();
      last = samples.getLast();
    }
    long nanos = Math.max(1, last.nanos() - first.nanos());
    return (last.done() - first.done()) * 1e9 / nanos;
  }

  private Sample atLeast(double done) {
    return samples.stream()
        .filter(sample -> sample.done() >= done)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("less than " + done + " was done"));
  }
}
