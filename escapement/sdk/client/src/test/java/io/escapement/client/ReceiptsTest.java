package io.escapement.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ReceiptsTest {

  private final Request request = Request.of("work");

  @Test
  void aConflictHasTheReasonOfItsReceipt() {
    assertThat(Receipts.read(Map.of("decision", "conflict", "reason", "data differs"), request))
        .isEqualTo(new Receipt.Conflict("data differs"));
  }

  @Test
  void aConflictWithoutAReasonAdvisesANewIdOnlyForOtherWork() {
    var conflict = (Receipt.Conflict) Receipts.read(Map.of("decision", "conflict"), request);
    assertThat(conflict.reason()).contains("do not send it again", "new id only for other work");
  }
}
