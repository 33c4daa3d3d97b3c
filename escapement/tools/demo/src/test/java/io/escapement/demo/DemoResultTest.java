package io.escapement.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.demo.handlers.BookingHandler;
import io.escapement.demo.handlers.InvoiceHandler;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.operations.Lateness;
import io.escapement.ledger.operations.LedgerCounts;
import io.escapement.ledger.operations.Violation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The demo's verdict must be able to be bad. */
class DemoResultTest {

  private static final Map<String, Map<Decision, Integer>> DECISIONS =
      Map.of(
          BookingHandler.KIND,
          Map.of(Decision.ACCEPTED, 2),
          InvoiceHandler.KIND,
          Map.of(Decision.ACCEPTED, 3, Decision.REPLAY, 1),
          "",
          Map.of(Decision.INVALID, 4));

  @Test
  void keptPromisesAreNotBroken() {
    assertThat(result(10, 10, 5, 5, 2, List.of()).violatedGuarantees()).isEmpty();
  }

  @Test
  void eachBrokenPromiseIsNamed() {
    assertThat(result(9, 9, 5, 5, 2, List.of()).violatedGuarantees())
        .containsExactly("records with a receipt: 9, expected 10", "receipts: 9, expected 10");
    assertThat(result(10, 11, 5, 5, 2, List.of()).violatedGuarantees())
        .containsExactly("receipts: 11, expected 10");
    assertThat(result(10, 10, 4, 5, 2, List.of()).violatedGuarantees())
        .containsExactly("tasks done: 4, expected 5");
    assertThat(result(10, 10, 5, 6, 2, List.of()).violatedGuarantees())
        .containsExactly("effects: 6, expected 5");
    assertThat(result(10, 10, 5, 5, 3, List.of()).violatedGuarantees())
        .containsExactly("rows of demo.closed_booking: 3, expected 2");
    assertThat(
            result(10, 10, 5, 5, 2, List.of(new Violation("I3", "off by one")))
                .violatedGuarantees())
        .containsExactly("I3: off by one");
  }

  @Test
  void whatTheProviderTookMustBeWhatWasPromisedToIt() {
    Map<String, Map<Decision, Integer>> webhooks =
        Map.of("demo.webhook.send", Map.of(Decision.ACCEPTED, 5));
    DemoResult lost = result(webhooks, 10, 10, 5, 0, 0, List.of(), 4);
    assertThat(lost.violatedGuarantees())
        .containsExactly("messages that the provider accepted: 4, expected 5");
    assertThat(result(webhooks, 10, 10, 5, 0, 0, List.of(), 5).violatedGuarantees()).isEmpty();
  }

  private static DemoResult result(
      int records, int receipts, long done, long effects, long rows, List<Violation> violations) {
    return result(DECISIONS, records, receipts, done, effects, rows, violations, 0);
  }

  private static DemoResult result(
      Map<String, Map<Decision, Integer>> decisions,
      int records,
      int receipts,
      long done,
      long effects,
      long rows,
      List<Violation> violations,
      int delivered) {
    return new DemoResult(
        new ReceiptTally(10, records, receipts),
        decisions,
        new LedgerCounts(Map.of(TaskState.DONE, done), 0),
        effects,
        rows,
        new DemoProvider.Counts(delivered, delivered),
        new Lateness(0, 0, 0, 0),
        DemoReminders.EXPECTED,
        violations);
  }
}
