package io.escapement.bench;

import java.util.concurrent.atomic.AtomicLongArray;
import org.HdrHistogram.Histogram;

/**
 * Start and arrival times of numbered events. One thread may record the starts and another one the
 * arrivals; read them when both are finished.
 */
final class Latencies {

  private static final int DIGITS = 3;
  private static final double NANOS_PER_MILLI = 1e6;

  private final AtomicLongArray started;
  private final AtomicLongArray arrived;

  Latencies(int events) {
    started = new AtomicLongArray(events);
    arrived = new AtomicLongArray(events);
  }

  void started(int number, long nanos) {
    started.set(number, nanos);
  }

  /** If an event arrives twice, the last time counts. Other numbers are ignored. */
  void arrived(int number, long nanos) {
    if (number >= 0 && number < arrived.length()) {
      arrived.set(number, nanos);
    }
  }

  boolean allArrived(int from, int to) {
    for (int i = from; i < to; i++) {
      if (arrived.get(i) == 0) {
        return false;
      }
    }
    return true;
  }

  /** Adds and prints the percentiles of a range of events. */
  void report(BenchRun run, Figures figures, String caseName, int from, int to) {
    Histogram histogram = new Histogram(DIGITS);
    for (int i = from; i < to; i++) {
      histogram.recordValue(Math.max(0, arrived.get(i) - started.get(i)));
    }
    report(run, figures, caseName, histogram);
  }

  static double millis(Histogram nanos, double percentile) {
    return nanos.getValueAtPercentile(percentile) / NANOS_PER_MILLI;
  }

  static void report(BenchRun run, Figures figures, String caseName, Histogram histogram) {
    double p50 = millis(histogram, 50);
    double p99 = millis(histogram, 99);
    figures.add(caseName, "p50_ms", p50, "ms");
    figures.add(caseName, "p99_ms", p99, "ms");
    run.print("  p50 %.1f ms, p99 %.1f ms: %s", p50, p99, caseName);
  }
}
