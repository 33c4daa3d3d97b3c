package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.SendResult;
import io.escapement.api.TaskHandler;
import io.escapement.ledger.TestOperator;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class AddedQueuePostgresTest {

  @AutoClose private final DispatcherFixture f;
  private final CountDownLatch answer = new CountDownLatch(1);

  AddedQueuePostgresTest(@TempDir Path directory) {
    f = new DispatcherFixture(directory);
  }

  @Test
  void theFirstQueueKeepsHalfOfTheConcurrencyAndCallsTakeHalfOfThat() {
    f.operator.defineChannel(TestOperator.opaque("bank", ChannelFixture.TIMEOUT), "test");
    f.operator.defineKind(ChannelFixture.kind("bank"), "test");
    f.options = new DispatcherOptions(List.of(), Map.of(), () -> List.of("second"));
    Channel bank =
        new Channel() {
          @Override
          public String name() {
            return "bank";
          }

          @Override
          public SendResult send(Call call) throws InterruptedException {
            answer.await();
            return new SendResult.Accepted(null);
          }
        };
    TaskHandler slow =
        DispatcherFixture.handler(
            task -> {
              answer.await();
              return null;
            });
    Dispatcher dispatcher =
        f.start(
            DispatcherFixture.sized(f.config(), 1_000, 8, 8), new Channels(List.of(bank)), slow);
    await().until(() -> dispatcher.stats().slots() == 2 * DispatcherFixture.SLOTS);

    try {
      f.submit(10, i -> request("call" + i).kind("bank"));
      assertThat(firstClaim("bank")).isEqualTo(2);
      f.submit(10, i -> request("work" + i));
      assertThat(firstClaim("work")).isEqualTo(2);
    } finally {
      answer.countDown();
    }
    f.awaitState("DONE", 20);
  }

  /** Tasks that are due at once are claimed together, as many as there is room for. */
  private long firstClaim(String kind) {
    String claimed =
        "select count(*) from escapement.task where state = 'CLAIMED' and kind = '%s'"
            .formatted(kind);
    return await().until(() -> f.db.number(claimed), count -> count >= 2);
  }
}
