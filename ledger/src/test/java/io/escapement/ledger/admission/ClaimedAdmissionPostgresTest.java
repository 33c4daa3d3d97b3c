package io.escapement.ledger.admission;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.Prelude;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.outbox.OutboxEvent;
import io.escapement.ledger.wake.ProcessWakeUps;
import io.escapement.ledger.wake.WakeUps;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The test takes the offers in place of a dispatcher, which is busy unless a test changes it. */
class ClaimedAdmissionPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final List<Set<String>> offers = new ArrayList<>();
  private Predicate<Prelude> dispatcher = _ -> false;
  private IngestLedger ingest;
  private int sent;

  @BeforeEach
  void takeOffers() {
    WakeUps process = new ProcessWakeUps(db.config());
    var _ =
        process.takeOffers(
            (kinds, admission) -> {
              offers.add(kinds);
              return dispatcher.test(admission);
            });
    ingest = db.ingest();
    ingest.announceTo(process);
  }

  @Test
  void atMostEightRecordsAreOffered() {
    assertThat(db.submit(ingest, due(9))).hasSize(9).containsOnly(Decision.ACCEPTED);
    assertThat(offers).isEmpty();

    assertThat(db.submit(ingest, due(8))).hasSize(8).containsOnly(Decision.ACCEPTED);
    assertThat(offers).containsExactly(Set.of("work"));
  }

  @Test
  void aBatchWithARefusedRecordIsNotOffered() {
    Submission refused =
        new Submission.Refused(
            0, 1, Decision.INVALID, "no id", null, null, null, "work", null, RecordEnvelope.EMPTY);
    ingest.admit(batch(request("a").build(), refused));
    assertThat(offers).isEmpty();

    ingest.admit(batch(request("b").build(), request("c").offset(1).build()));
    assertThat(offers).hasSize(1);
  }

  @Test
  void aBatchWithARecordThatIsDueLaterIsNotOffered() {
    Instant now = Instant.now();
    db.submit(
        ingest,
        request("a").build(),
        request("b").issuedAt(now).dueAt(now.plusSeconds(60)).build());
    assertThat(offers).isEmpty();

    db.submit(ingest, request("c").build(), request("d").issuedAt(now).dueAt(now).build());
    assertThat(offers).hasSize(1);
  }

  @Test
  void ingestDecidesABatchThatTheServerHasRefusedToADispatcher() {
    dispatcher =
        admission -> {
          admission.rolledBack();
          return true;
        };
    assertThat(db.submit(ingest, due(1))).containsExactly(Decision.ACCEPTED);
    assertThat(offers).hasSize(1);
  }

  /** As after a lost answer of its own, ingest must read the positions to learn the outcome. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostAnswerFailsTheBatch(boolean committed) {
    dispatcher =
        admission -> {
          runWithoutAnswer(admission, committed);
          return true;
        };
    AdmissionBatch batch = batch(request("a").build());

    assertThatThrownBy(() -> ingest.admit(batch)).isInstanceOf(LedgerException.class);

    assertThat(ingest.positions(List.of(batch.positions().getFirst().partition())))
        .hasSize(committed ? 1 : 0);
    assertThat(db.events())
        .filteredOn(OutboxEvent.Receipt.class::isInstance)
        .hasSize(committed ? 1 : 0);
  }

  /** The pauses have only lower bounds, so a slow machine can't fail it. */
  @Test
  void eachFailureDoublesThePauseBeforeTheNextOffer() {
    for (int batch = 1; batch <= 8; batch++) {
      db.submit(ingest, due(1));
      assertThat(offers).as("the control: a busy dispatcher has not failed").hasSize(batch);
    }

    List<Long> failedNanos = new ArrayList<>();
    dispatcher =
        admission -> {
          admission.rolledBack();
          return failedNanos.add(System.nanoTime());
        };
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              assertThat(db.submit(ingest, due(1))).containsExactly(Decision.ACCEPTED);
              return failedNanos.size() == 7;
            });
    for (int failure = 0; failure < 6; failure++) {
      assertThat(Duration.ofNanos(failedNanos.get(failure + 1) - failedNanos.get(failure)))
          .isGreaterThanOrEqualTo(Duration.ofMillis(10L << failure));
    }
  }

  private void runWithoutAnswer(Prelude admission, boolean commit) {
    try (Connection connection = db.connection();
        PreparedStatement statement = connection.prepareStatement(admission.statements())) {
      connection.setAutoCommit(false);
      admission.bind(statement);
      statement.execute();
      if (commit) {
        connection.commit();
      } else {
        connection.rollback();
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private Submission.Request[] due(int count) {
    return IntStream.range(0, count)
        .mapToObj(offset -> request("r" + ++sent).offset(offset).build())
        .toArray(Submission.Request[]::new);
  }

  private static AdmissionBatch batch(Submission... records) {
    PartitionKey partition = new PartitionKey("requests", UUID.randomUUID(), 0);
    return new AdmissionBatch(
        List.of(new PositionAdvance(partition, null, records.length)), List.of(records));
  }
}
