package io.escapement.dispatcher;

import io.escapement.dispatcher.discovery.HintSource;
import io.escapement.dispatcher.execution.Counters;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.ProgressWatch;
import java.time.Duration;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The state and the current errors of a dispatcher. It is WAITING if it can't claim or complete
 * tasks. Without Kafka it is only DEGRADED, because it then finds its tasks in the ledger.
 * Thread-safe.
 */
final class Condition {

  /** The beginning of the names of the loops that claim. */
  static final String DRIVER = "escapement-driver-";

  static final String COMPLETER = "escapement-completer";

  /** The time without progress that counts as a stall. A single failure is reported for less. */
  private static final Duration STALL = Duration.ofSeconds(15);

  private final Ledger ledger;
  private final Loops loops;
  private final GrantWatch grants;
  private final Counters counters;
  private final ProgressWatch attempts;
  private final HintSource hints;

  Condition(
      Ledger ledger,
      Loops loops,
      HintSource hints,
      GrantWatch grants,
      Counters counters,
      LongSupplier nanoClock) {
    this.ledger = ledger;
    this.loops = loops;
    this.hints = hints;
    this.grants = grants;
    this.counters = counters;
    this.attempts = new ProgressWatch(STALL, nanoClock);
  }

  String state() {
    boolean failing =
        loops.failures().keySet().stream()
            .anyMatch(loop -> loop.startsWith(DRIVER) || loop.equals(COMPLETER));
    long ended = counters.done.sum() + counters.retried.sum() + counters.ended.sum();
    if (attempts.isStalled(failing, ended) || ledger.isUnreachable()) {
      return ProcessReport.WAITING;
    }
    return troubles().isEmpty() ? "RUNNING" : "DEGRADED";
  }

  Map<String, String> troubles() {
    Map<String, String> troubles = loops.failures();
    grants.trouble().ifPresent(line -> troubles.put(GrantWatch.FAILURE, line));
    if (hints.isKafkaAway()) {
      troubles.put(ProcessReport.KAFKA_AWAY, "tasks are found in the ledger, and may start late");
    }
    return troubles;
  }
}
