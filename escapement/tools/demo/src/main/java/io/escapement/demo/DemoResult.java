package io.escapement.demo;

import io.escapement.demo.handlers.BookingHandler;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.operations.Lateness;
import io.escapement.ledger.operations.LedgerCounts;
import io.escapement.ledger.operations.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The result of the demo.
 *
 * @param decisions by kind; the kind is "" if it could not be read
 * @param bookingRows rows that a handler wrote to its own table
 */
record DemoResult(
    ReceiptTally receipts,
    Map<String, Map<Decision, Integer>> decisions,
    LedgerCounts counts,
    long effects,
    long bookingRows,
    DemoProvider.Counts provider,
    Lateness lateness,
    List<String> reminders,
    List<Violation> violations) {

  /** Accepted records; each has one task. */
  int accepted() {
    return decisions.keySet().stream().mapToInt(this::accepted).sum();
  }

  /**
   * Requests that the client refused without sending, because it knew that their tenant was full.
   */
  long answeredUnsent() {
    long answers =
        decisions.values().stream()
            .flatMap(ofKind -> ofKind.values().stream())
            .mapToLong(count -> count)
            .sum();
    return answers - receipts.requests();
  }

  /** Compares the result with what Escapement guarantees. */
  List<String> violatedGuarantees() {
    List<String> broken = new ArrayList<>();
    expect(broken, "records with a receipt", receipts.requests(), receipts.decided());
    expect(broken, "receipts", receipts.requests(), receipts.receipts());
    expect(broken, "tasks done", accepted(), counts.in(TaskState.DONE));
    int webhooks = accepted(DemoProvider.KIND);
    expect(broken, "effects", accepted() - webhooks, effects);
    expect(broken, "rows of " + BookingHandler.TABLE, accepted(BookingHandler.KIND), bookingRows);
    expect(broken, "messages that the provider accepted", webhooks, provider.delivered());
    if (!reminders.equals(DemoReminders.EXPECTED)) {
      broken.add("delayed records: " + reminders + ", expected " + DemoReminders.EXPECTED);
    }
    violations.forEach(found -> broken.add(found.invariant() + ": " + found.detail()));
    return broken;
  }

  private int accepted(String kind) {
    return decisions.getOrDefault(kind, Map.of()).getOrDefault(Decision.ACCEPTED, 0);
  }

  private static void expect(List<String> broken, String what, long expected, long found) {
    if (expected != found) {
      broken.add(what + ": " + found + ", expected " + expected);
    }
  }
}
