package io.escapement.demo;

import io.escapement.ledger.TaskState;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.operations.LedgerCounts;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * The state of the demo at one moment.
 *
 * @param elapsed since the first receipt
 * @param sent records in Kafka
 */
record DemoProgress(
    Duration elapsed, int sent, Map<Decision, Integer> decisions, LedgerCounts counts) {

  /** Begins with what changes most, because a narrow terminal cuts off the end. */
  String line() {
    StringBuilder line = new StringBuilder();
    line.append(
        String.format(
            Locale.ROOT,
            "%4.1f s  waiting %d  running %d  done %d  |  receipts: accepted %d",
            elapsed.toMillis() / 1000.0,
            waiting(),
            counts.in(TaskState.CLAIMED),
            counts.in(TaskState.DONE),
            decisions.getOrDefault(Decision.ACCEPTED, 0)));
    for (Decision decision : Decision.values()) {
      int count = decisions.getOrDefault(decision, 0);
      if (decision != Decision.ACCEPTED && count > 0) {
        line.append("  ").append(decision.wireName()).append(' ').append(count);
      }
    }
    return line.append("  of ").append(sent).append(" sent").toString();
  }

  /** Whether every record has a receipt and no task is outstanding. */
  boolean isOver() {
    int decided = decisions.values().stream().mapToInt(n -> n).sum();
    return sent > 0 && decided >= sent && waiting() + counts.in(TaskState.CLAIMED) == 0;
  }

  private long waiting() {
    return counts.in(TaskState.SCHEDULED) + counts.in(TaskState.UNKNOWN);
  }
}
