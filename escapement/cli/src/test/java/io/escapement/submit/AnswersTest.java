package io.escapement.submit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.client.Receipt;
import java.util.List;
import org.junit.jupiter.api.Test;

class AnswersTest {

  private final Answers answers = new Answers();

  @Test
  void eachReasonNamesItsFirstLinesInWhateverOrderReceiptsCome() {
    for (int line = 16; line >= 10; line--) {
      add(line, new Receipt.Invalid("invalid", "type: missing"));
    }
    add(1, new Receipt.Accepted(List.of()));
    add(2, new Receipt.Conflict("data differs"));
    answers.add("", new EventLocation(3, 2), new Receipt.Invalid("oversize", ""));
    add(4, new Receipt.Unsent("too large for the topic"));
    assertThat(answers.commonReasons(8))
        .containsExactly(
            "7 × invalid: type: missing (line 10, line 11, line 12, line 13, line 14, …)",
            "1 × conflict: data differs (line 2)",
            "1 × oversize (event 2 of line 3)");
    assertThat(answers.commonFailures(8))
        .containsExactly("1 × not sent: too large for the topic (line 4)");
    assertThat(answers.timedOut()).isFalse();
    add(5, new Receipt.Unanswered("no receipt yet"));
    assertThat(answers.timedOut()).isTrue();
  }

  @Test
  void rareReasonsAreCountedTogether() {
    for (int line = 1; line <= 1_500; line++) {
      add(line, new Receipt.Conflict("reason " + line));
    }
    assertThat(answers.commonReasons(1))
        .containsExactly(
            "1 × conflict: reason 1 (line 1)",
            "1499 × other reasons (line 2, line 3, line 4, line 5, line 6, …)");
  }

  private void add(int line, Receipt receipt) {
    answers.add("", new EventLocation(line, 1), receipt);
  }
}
