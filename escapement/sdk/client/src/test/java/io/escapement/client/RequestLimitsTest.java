package io.escapement.client;

import static io.escapement.event.EventLimits.MAX_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RequestLimitsTest {

  private static final Receipt OVERSIZE =
      new Receipt.Invalid("oversize", "value: 10485761 bytes, the limit is 10485760 bytes");

  private final Request request = Request.of("work");

  @Test
  void aRequestBeyondTheLimitsIsAnsweredAtOnceWithoutABroker() throws IOException {
    byte[] large = new byte[MAX_BYTES + 1];
    String deep = "{\"data\":" + "[".repeat(1_000) + "]".repeat(1_000) + "}";
    try (var silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      var client =
          EscapementClient.connectInBackground(
              ClientConfig.of("127.0.0.1:" + silent.getLocalPort())
                  .withDeadline(Duration.ofSeconds(1)));
      try (client) {
        assertThat(client.submit(Request.ofEvent(large))).isCompletedWithValue(OVERSIZE);
        assertThat(client.submit(request.data(large, "image/png").id("1").maxAttempts(2)))
            .isCompletedWithValue(OVERSIZE);
        assertThat(client.run(request.data("x".repeat(MAX_BYTES + 1)), Duration.ofHours(1)))
            .isCompletedWithValue(new Outcome(OVERSIZE, Outcome.State.NOT_ACCEPTED, null));
        assertThat(client.submit(Request.ofEvent(deep.getBytes(UTF_8))))
            .isCompletedWithValue(
                new Receipt.Invalid("invalid", "value: JSON nested deeper than 1000 levels"));
      }
      assertThatIllegalStateException().isThrownBy(() -> client.submit(Request.ofEvent(large)));
    }
  }

  @Test
  void textIsMeasuredInUtf8() {
    String largest = "aé€😀".repeat(MAX_BYTES / 10);
    assertThat(request.data(largest).value().length).isEqualTo(MAX_BYTES);
    assertThat(request.data(largest + "\uD83D").refusal()).isEqualTo(OVERSIZE);
  }

  @Test
  void dataInBinaryModeMayHaveAnyDepthAndTheLargestSize() {
    assertThat(request.data("[".repeat(2_000)).refusal()).isNull();
    assertThat(request.data(new byte[MAX_BYTES], "image/png").refusal()).isNull();
  }

  @Test
  void otherDataReplacesDataThatWasTooLarge() {
    assertThat(request.data(new byte[MAX_BYTES + 1], "image/png").data("{}").refusal()).isNull();
  }
}
