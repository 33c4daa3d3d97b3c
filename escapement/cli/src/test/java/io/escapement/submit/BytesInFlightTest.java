package io.escapement.submit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.client.Receipt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.RepeatedTest;

class BytesInFlightTest {

  @RepeatedTest(20)
  void anEventWaitsUntilAnAnswerMakesRoom() throws Exception {
    BytesInFlight bytes = new BytesInFlight(10);
    CompletableFuture<Receipt> first = new CompletableFuture<>();
    var unused = bytes.send(new byte[6], event -> first);
    unused = bytes.send(new byte[4], event -> new CompletableFuture<>());
    AtomicBoolean sent = new AtomicBoolean();
    Thread third =
        Thread.ofPlatform()
            .daemon()
            .start(
                () -> {
                  var _ = bytes.send(new byte[6], event -> first);
                  sent.set(true);
                });
    while (third.isAlive() && third.getState() != Thread.State.WAITING) {
      Thread.onSpinWait();
    }
    assertThat(sent).isFalse();
    first.complete(new Receipt.Unanswered("no receipt"));
    third.join();
    assertThat(sent).isTrue();
  }
}
