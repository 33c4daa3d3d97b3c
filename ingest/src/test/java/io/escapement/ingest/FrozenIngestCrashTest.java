package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import io.escapement.ingest.IngestChild.Kind;
import io.escapement.ingest.IngestChild.Pause;
import io.escapement.ledger.TestOperator;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A record is decided once, whenever an ingest process is suspended or killed. */
@Tag("long")
class FrozenIngestCrashTest {

  private static final int RECORDS = 60;

  private final IngestFixture fixture = new IngestFixture(2);

  @AfterEach
  void close() {
    try (TestOperator operator = fixture.database().operator()) {
      assertThat(operator.audit()).isEmpty();
    }
    fixture.close();
  }

  @Test
  void aProcessThatWakesUpAfterAnotherTookOverDecidesNothingAgain() throws Exception {
    fixture.produce(0, fixture.requests(0, RECORDS));
    JavaProcess zombie = fixture.child(Kind.REQUESTS, Pause.POLLED);
    zombie.suspend();
    fixture.removeMembers(fixture.group());
    IngestAssembly successor = fixture.ingest();
    await().until(() -> successor.health().decided() == RECORDS);
    zombie.resume();
    zombie.send("go on");
    zombie.awaitLine(IngestChild.FENCED::equals);
    fixture.produce(0, fixture.requests(RECORDS, RECORDS));
    assertEachDecidedOnce(2 * RECORDS);
  }

  @Test
  void withoutTheFenceItDecidesAllAgain() throws Exception {
    fixture.produce(0, fixture.requests(0, RECORDS));
    JavaProcess zombie = fixture.child(Kind.UNFENCED, Pause.POLLED);
    zombie.suspend();
    fixture.removeMembers(fixture.group());
    try (UnfencedIngest successor =
        new UnfencedIngest(
            fixture.database().ingest(),
            fixture.kafka(),
            fixture.topic(),
            fixture.group(),
            ConsumerHooks.NONE)) {
      successor.start();
      await().until(() -> fixture.receipts().size() == RECORDS);
      zombie.resume();
      zombie.send("go on");
      await().until(() -> fixture.receipts().size() == 2 * RECORDS);
    }
    assertThat(fixture.decisionsByRecord())
        .hasSize(RECORDS)
        .allSatisfy((r, n) -> assertThat(n).isEqualTo(2));
  }

  @Test
  void aProcessKilledBetweenPollAndAdmissionLeavesTheRecordsToTheNext() throws Exception {
    fixture.produce(0, fixture.requests(0, RECORDS));
    JavaProcess child = fixture.child(Kind.REQUESTS, Pause.POLLED);
    fixture.kill(child, fixture.group());
    assertThat(fixture.receipts()).isEmpty();
    IngestAssembly next = fixture.ingest();
    await().until(() -> next.health().decided() == RECORDS);
    assertEachDecidedOnce(RECORDS);
  }

  @Test
  void aProcessKilledWhileItsAdmissionWaitsForALockIsDecidedOnce() throws Exception {
    fixture.produce(0, fixture.requests(0, RECORDS));
    try (Connection connection = fixture.database().connection();
        Statement sql = connection.createStatement()) {
      connection.setAutoCommit(false);
      sql.execute("select from escapement.budget for update");
      JavaProcess child = fixture.child(Kind.REQUESTS, Pause.NEVER);
      await().until(() -> fixture.waitingForALock() > 0);
      fixture.kill(child, fixture.group());
      connection.rollback();
    }
    fixture.produce(0, fixture.requests(RECORDS, RECORDS));
    fixture.ingest();
    assertEachDecidedOnce(2 * RECORDS);
  }

  @Test
  void aProcessKilledWhileItsPartitionWaitsForRoomLosesNothing() throws Exception {
    try (TestOperator operator = fixture.database().operator()) {
      operator.setLimits(10, 1_000_000, "test");
      fixture.produce(0, fixture.requests(0, RECORDS));
      JavaProcess child = fixture.child(Kind.HOLDING, Pause.NEVER);
      await().until(() -> !fixture.database().held().isEmpty());
      fixture.kill(child, fixture.group());
      assertThat(fixture.receipts()).hasSize(10);
      operator.setLimits(RECORDS, 1_000_000, "test");
    }
    fixture.ingest(fixture.holding());
    assertEachDecidedOnce(RECORDS);
  }

  @Test
  void aProcessKilledWhileItGivesUpAPartitionIsDecidedOnce() throws Exception {
    fixture.produce(0, fixture.requests(0, RECORDS));
    fixture.produce(1, fixture.requests(RECORDS, RECORDS));
    try (Connection connection = fixture.database().connection();
        Statement sql = connection.createStatement()) {
      connection.setAutoCommit(false);
      sql.execute("select from escapement.budget for update");
      JavaProcess child = fixture.child(Kind.REQUESTS, Pause.NEVER);
      await().until(() -> fixture.waitingForALock() > 0);
      // It gives a partition up to a second member once its batch has ended, which it can't.
      fixture.ingest();
      await().until(() -> members() == 2);
      fixture.kill(child, fixture.group());
      connection.rollback();
    }
    assertEachDecidedOnce(2 * RECORDS);
  }

  private long members() {
    return IngestFixture.get(
            () -> fixture.admin().describeConsumerGroups(List.of(fixture.group())).all().get())
        .values()
        .stream()
        .mapToLong(group -> group.members().size())
        .sum();
  }

  private void assertEachDecidedOnce(int records) {
    fixture.awaitEachDecidedOnce(records);
    assertThat(fixture.intents()).isEqualTo(records);
  }
}
