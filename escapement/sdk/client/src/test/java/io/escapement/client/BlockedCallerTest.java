package io.escapement.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** The broker never answers, so callers wait for a permit or for the outcomes topic. */
class BlockedCallerTest {

  private static final Duration DEADLINE = Duration.ofSeconds(3);

  @Test
  void aCancellationEndsARequestWhoseCallerIsBlocked() throws Exception {
    Request request = Request.of("work");
    try (var silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
        var client =
            EscapementClient.connectInBackground(
                ClientConfig.of("127.0.0.1:" + silent.getLocalPort())
                    .withMaxInFlight(1)
                    .withDeadline(DEADLINE))) {
      var _ = client.submit(request.id("has the permit"));
      Future<Receipt> submitted = block(() -> client.submit(request).join());
      Future<Receipt> run = block(() -> client.run(request, DEADLINE).join().receipt());
      var _ = client.cancel(request);
      assertThat(submitted.get()).isEqualTo(new Receipt.Unsent(Receipts.CANCELLED));
      assertThat(run.get()).isEqualTo(new Receipt.Unsent(Receipts.CANCELLED));
    }
  }

  private static Future<Receipt> block(Callable<Receipt> call) {
    FutureTask<Receipt> result = new FutureTask<>(call);
    Thread caller = Thread.ofPlatform().start(result);
    while (caller.isAlive() && caller.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait();
    }
    return result;
  }
}
