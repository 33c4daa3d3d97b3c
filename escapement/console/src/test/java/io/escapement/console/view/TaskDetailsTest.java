package io.escapement.console.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.operations.HistoryEntry;
import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskSummary;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class TaskDetailsTest {

  private static final Instant NOW = Instant.EPOCH;

  private static String whyARetryWaits(String state, String detail) {
    TaskSummary task =
        new TaskSummary(
            7,
            "/shop",
            "1",
            "north",
            "print",
            "local",
            "default",
            null,
            ListedStatus.RETRYING,
            1,
            NOW,
            NOW,
            false,
            null,
            null,
            null,
            false,
            null,
            null,
            null);
    List<HistoryEntry> history = List.of(new HistoryEntry(NOW, state, 7L, null, detail));
    return TaskDetails.of(task, history, List.of(), new Delays(List.of(), List.of(), NOW))
        .waitsFor();
  }

  @Test
  void aTaskThatChangedAfterItsHistoryWasReadGetsNoWrongReason() {
    assertThat(whyARetryWaits("SCHEDULED", "waits until it is due"))
        .isEqualTo("It waits until it is due");
    assertThat(whyARetryWaits("CLAIMED", "by worker-1 until noon")).isEmpty();
    assertThat(whyARetryWaits("QUARANTINED", "waits for an operator")).isEmpty();
  }
}
