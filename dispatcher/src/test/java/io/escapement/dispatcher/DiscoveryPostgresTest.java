package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.dispatcher.DispatcherFixture.timed;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Task;
import io.escapement.dispatcher.discovery.Discovery;
import io.escapement.ledger.DueTasks;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tasks are found without a relay and without a sweep. {@code TaskFinderPostgresTest} shows that
 * the wheel does not poll.
 */
class DiscoveryPostgresTest {

  private static final Duration NEVER = Duration.ofMinutes(30);
  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir static Path directory;

  private DispatcherFixture fixture;

  @BeforeEach
  void open() throws Exception {
    fixture = new DispatcherFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  @SuppressWarnings("deprecation")
  void aProgramAnnouncesTheTasksThatHaveAHandler() {
    fixture.db.execute("select escapement.define_kind('mail')");
    fixture.submit(1, i -> request("loaded"));
    Dispatcher dispatcher =
        fixture.start(timed(fixture.config(), HOUR, NEVER), handler(Task::data));
    await().until(() -> dispatcher.stats().slots() == DispatcherFixture.SLOTS);
    fixture.awaitState("DONE", 1);

    fixture.submit(1, i -> request("announced"));
    DueTasks hints = dispatcher.localHints();
    String[] task =
        fixture
            .db
            .column(
                "select concat_ws(' ', id, tenant, channel, to_json(due_at) #>> '{}') from escapement.task where attempt = 0")
            .getFirst()
            .split(" ", -1);
    hints.admitted(
        List.of(
            new DueTasks.DueTask(
                Long.parseLong(task[0]),
                "default",
                task[1],
                "work",
                task[2],
                0,
                Instant.parse(task[3]))));

    fixture.awaitState("DONE", 2);
    assertThat(fixture.db.column("select event_id from escapement.requests where state = 'DONE'"))
        .containsExactlyInAnyOrder("loaded", "announced");
    assertThat(fixture.db.number("select count(*) from escapement.task where attempt > 0"))
        .isEqualTo(2);
    assertThat(hints.wants("mail")).as("the ledger is not even asked").isFalse();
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
