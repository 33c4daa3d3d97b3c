package io.escapement.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.api.Task;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class OccurrenceTimeTest {

  private static Task task(String id) {
    Instant at = Instant.EPOCH;
    return new Task(1, 1, 0, "acme", "report", "/shop", id, null, at, at, "key", null, new byte[0]);
  }

  @Test
  void theCopyOfAFailedOccurrenceKeepsItsTime() {
    assertThat(task("nightly/2027-03-28T01:30:00Z/retry-2").occurrenceTime())
        .contains(Instant.parse("2027-03-28T01:30:00Z"));
    assertThat(task("order-7/retry-1").occurrenceTime()).isEmpty();
  }
}
