package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.dispatcher.DispatcherFixture.timed;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.api.Task;
import io.escapement.dispatcher.discovery.Discovery;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Polling instead of timers. {@code TaskFinderPostgresTest} shows that the wheel does not poll. */
class DiscoveryKafkaTest {

  private static final Duration NEVER = Duration.ofMinutes(30);
  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir static Path directory;

  private DispatcherFixture fixture;

  @BeforeEach
  void open() throws Exception {
    fixture = new DispatcherFixture(directory, 2);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void pollingFindsWhatIsDueWithoutTimersAndWithoutASweep() {
    fixture.submit(1, i -> request("first"));
    Dispatcher dispatcher =
        fixture.start(
            DispatcherFixture.with(
                timed(fixture.config(), HOUR, NEVER),
                Map.of("discovery", new Discovery.Poll(Duration.ofMillis(50)))),
            handler(Task::data));
    fixture.awaitState("DONE", 1);
    fixture.submit(50, i -> request("n" + i).dueAt(Instant.now().plusMillis(20L * i)));
    fixture.awaitState("DONE", 51);
    assertThat(dispatcher.stats().notDue()).isZero();
    assertThat(dispatcher.stats().timers()).isZero();
    assertThat(
            fixture.db.number("select count(*) from escapement.attempt where claimed_at < due_at"))
        .isZero();
  }
}
