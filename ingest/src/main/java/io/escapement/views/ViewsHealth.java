package io.escapement.views;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Texts;
import java.time.Duration;
import java.util.List;

/** Distinguishes stalled views from views that are rebalancing or have failed once. Thread-safe. */
final class ViewsHealth {

  /** Longer than the replacement of a killed process. */
  static final Duration REBALANCE_LIMIT = Duration.ofSeconds(60);

  /** A thread that fails again and again runs for a moment every ten seconds or so. */
  static final Duration QUIET = Duration.ofSeconds(20);

  /** Failures that are further apart are not related. */
  private static final Duration FAILURE_GAP = Duration.ofSeconds(60);

  private static final int FAILURES_IN_A_ROW = 3;

  private long ranNanos;
  private boolean hasRun;
  private long failedNanos;
  private int failures;
  private boolean refused;
  private String lastFailure = "";

  ViewsHealth(long nowNanos) {
    this.ranNanos = nowNanos;
  }

  synchronized void failed(Throwable failure, long nowNanos) {
    failures = nowNanos - failedNanos > FAILURE_GAP.toNanos() ? 1 : failures + 1;
    failedNanos = nowNanos;
    Throwable cause =
        KafkaErrors.chain(failure).stream()
            .filter(ViewsHealth::isRefusal)
            .findFirst()
            .orElse(KafkaErrors.root(failure));
    refused = isRefusal(cause);
    lastFailure = Texts.oneLine(cause);
  }

  private static boolean isRefusal(Throwable cause) {
    return KafkaErrors.isDenial(cause) || KafkaErrors.isAuthenticationFailure(cause);
  }

  synchronized String lastFailure() {
    return lastFailure;
  }

  /** A process without tasks is running too. */
  synchronized ProcessReport report(boolean running, long nowNanos) {
    if (running) {
      ranNanos = nowNanos;
      hasRun = true;
      if (nowNanos - failedNanos > QUIET.toNanos()) {
        failures = 0;
      }
    }
    if (failures >= (refused ? 1 : FAILURES_IN_A_ROW)) {
      return waiting("the views fail and start again: " + lastFailure);
    }
    if (nowNanos - ranNanos > REBALANCE_LIMIT.toNanos()) {
      return waiting(
          "the views have been joining their group or reading their state for more than %s s%s"
              .formatted(
                  REBALANCE_LIMIT.toSeconds(), failures > 0 ? ", after " + lastFailure : ""));
    }
    return hasRun
        ? ProcessReport.of("RUNNING", 1, List.of())
        : ProcessReport.of("STARTING", 0, List.of());
  }

  private static ProcessReport waiting(String cause) {
    return ProcessReport.of(ProcessReport.WAITING, 0, List.of(cause));
  }
}
