package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.timed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.BatchHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.dispatcher.execution.Finisher;
import io.escapement.ledger.Requests;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Neither ingest nor the relay runs: only dispatchers lead from one task of a key to the next. */
class DispatchedKeysPostgresTest {

  private static final int KEYS = 5;
  private static final int STEPS = 12;

  @TempDir Path directory;
  private DispatcherFixture fixture;

  /** The tasks of each transaction. */
  private final List<List<Task>> batches = new CopyOnWriteArrayList<>();

  private final class Recorder implements BatchHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public List<HandlerResult> handleBatch(List<Task> tasks, Connection connection) {
      batches.add(List.copyOf(tasks));
      return Collections.nCopies(tasks.size(), HandlerResult.done(null));
    }
  }

  @BeforeEach
  void open() throws Exception {
    fixture = new DispatcherFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void theNextTaskStartsWithoutASweepOrAHintAndABatchHasOneTaskOfAKey() {
    fixture.db.execute("select escapement.set_key_mode('work', 'ORDERED')");
    fixture.submit(
        KEYS * STEPS, n -> Requests.request("" + n / KEYS + "/" + n).subject("k" + n % KEYS));
    Duration never = Duration.ofMinutes(30);
    fixture.start(timed(fixture.config(), never.multipliedBy(2), never), new Recorder());
    fixture.awaitState("DONE", KEYS * STEPS);

    assertThat(batches)
        .anyMatch(batch -> batch.size() > 1)
        .allSatisfy(batch -> assertThat(batch).extracting(Task::subject).doesNotHaveDuplicates());
    for (int key = 0; key < KEYS; key++) {
      String subject = "k" + key;
      assertThat(
              batches.stream().flatMap(List::stream).filter(task -> subject.equals(task.subject())))
          .extracting(task -> Integer.valueOf(task.eventId().split("/", -1)[0]))
          .isEqualTo(IntStream.range(0, STEPS).boxed().toList());
    }
  }

  /** The negative control. */
  @Test
  void withoutAKeyModeABatchHasManyTasksOfASubjectAndCallsBecomeRare() throws Exception {
    fixture.submit(STEPS, n -> Requests.request("" + n).subject("k"));
    fixture.start(fixture.config(), new Recorder());
    await().until(() -> batches.stream().anyMatch(batch -> batch.size() > 1));

    TestClock clock = TestClock.manual();
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    try (DispatchLedger ledger = new DispatchLedger(fixture.db.config(), meters)) {
      Finisher finisher = new Finisher(ledger, Duration.ZERO, (queue, tasks) -> {}, clock);
      for (int millis = 0; millis < 300; millis++) {
        assertThat(finisher.runOnce().toMillis())
            .as("a pause delays marks")
            .isLessThanOrEqualTo(10);
        clock.advance(Duration.ofMillis(1));
      }
      // After pauses of 1, 2, 4 ... 64 and 100 ms.
      assertThat(meters.get("escapement.ledger.call").tag("call", "advance_keys").timer().count())
          .isEqualTo(9);
    }
  }
}
