package io.escapement.embedded.stub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;

class StubProcessOptionsTest {

  @Test
  void aStubWithASecretCountsUnsignedCalls() throws Exception {
    try (StubProcess stub = StubProcess.start("--signing-secret", "whsec_" + "A".repeat(32));
        HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest unsigned =
          HttpRequest.newBuilder(stub.messages())
              .header("Idempotency-Key", "one")
              .POST(HttpRequest.BodyPublishers.noBody())
              .build();

      assertThat(client.send(unsigned, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(401);
      assertThat(stub.unauthorized()).isEqualTo(1);
      assertThat(ProcessHandle.current().children()).contains(stub.handle());
    }
  }

  @Test
  void anUnknownOptionIsRefused() {
    assertThatThrownBy(() -> StubProcess.start("--secret", "x"))
        .hasMessageContaining("--secret: use --host");
  }
}
