package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ingest.read.HostileRecords;
import io.escapement.ingest.read.RecordBuilder;
import io.escapement.ledger.admission.CommandResult;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.outbox.OutboxEvent;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class IngestKafkaTest {

  private final IngestFixture fixture = new IngestFixture(3);

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void everyRecordOfEveryTopicIsDecidedOnceAndLagToolsSeeIt() {
    String own = fixture.topic() + ".umbrella";
    fixture.createTopic(own, 1);
    for (int partition = 0; partition < 3; partition++) {
      fixture.produce(partition, fixture.requests(partition * 1_000, 250));
    }
    fixture.produce(
        0,
        RecordBuilder.structured(RecordBuilder.json()).topic(fixture.topic()),
        RecordBuilder.binary().topic(own).with("ce_id", "own").without("ce_tenant"),
        fixture.request("r-0"),
        fixture.request("r-1").value(RecordBuilder.bytes("different")));
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().decided() == 754);
    Map<String, Long> decisions = ingest.health().decisions();
    assertThat(decisions)
        .containsEntry("accepted", 752L)
        .containsEntry("replay", 1L)
        .containsEntry("conflict", 1L);
    assertThat(fixture.decisionsByRecord())
        .hasSize(754)
        .allSatisfy((r, n) -> assertThat(n).isOne());
    assertThat(fixture.intents()).isEqualTo(752);
    assertThat(
            fixture
                .database()
                .column("select tenant from escapement.intent where event_id = 'own'"))
        .containsExactly("umbrella");
    await().until(() -> committed(0) == 253 && committed(2) == 250);
    assertThat(ingest.health().state()).isEqualTo(IngestHealth.State.RUNNING);
    assertThat(ingest.health().partitions()).isEqualTo(4);
    assertThat(fixture.database().meters().find("escapement.ingest.unread.records").gauges())
        .hasSize(1);
  }

  @Test
  void aRestartedIngestGoesOnWhereTheLedgerSays() {
    fixture.produce(0, fixture.requests(0, 10));
    IngestAssembly first = fixture.ingest();
    await().until(() -> first.health().decided() == 10);
    first.close();
    assertThat(first.health().state()).isEqualTo(IngestHealth.State.CLOSED);
    fixture.produce(0, fixture.requests(10, 5));
    // Lag tools are not asked: whatever they were made to say, the ledger decides.
    IngestFixture.get(
        () -> fixture.admin().deleteConsumerGroups(List.of(fixture.group())).all().get());
    IngestAssembly second = fixture.ingest();
    await().until(() -> fixture.receipts().size() >= 15);
    await().until(() -> second.health().decided() == 5);
    assertThat(fixture.decisionsByRecord()).hasSize(15).allSatisfy((r, n) -> assertThat(n).isOne());
  }

  @Test
  void aTenantsNewTopicIsFound() {
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().partitions() == 3);
    String own = fixture.topic() + ".late";
    fixture.createTopic(own, 1);
    fixture.createTopic(fixture.topic() + "-not", 1);
    fixture.produce(0, RecordBuilder.binary().topic(own).without("ce_tenant"));
    await().until(() -> ingest.health().decided() == 1);
    assertThat(fixture.receipts().getFirst().tenant()).isEqualTo("late");
    assertThat(ingest.health().partitions()).isEqualTo(4);
  }

  @Test
  void whatApplicationsEnqueueIsDecidedOnceByAnyProcess() {
    fixture.ingest();
    fixture.ingest();
    for (int i = 0; i < 20; i++) {
      fixture
          .database()
          .execute(
              "select escapement.enqueue('/app', '%d-' || n, 'work', 'a', 'acme') from generate_series(1, 20) n"
                  .formatted(i));
    }
    await().until(() -> fixture.receipts().size() >= 400);
    assertThat(fixture.receipts())
        .hasSize(400)
        .allSatisfy(receipt -> assertThat(receipt.decision()).isEqualTo(Decision.ACCEPTED));
    assertThat(fixture.intents()).isEqualTo(400);
  }

  @Test
  void anApplicationCancelsItsOwnRequestsInTheOrderOfThePartition() {
    for (int partition = 0; partition < 3; partition++) {
      List<RecordBuilder> records = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        String id = partition + "-" + i;
        records.add(fixture.request(id));
        records.add(command("cancel", "cancel " + id, "{\"event_id\":\"" + id + "\"}"));
        if (i % 3 == 0) {
          records.add(fixture.request("kept " + id));
        }
      }
      fixture.produce(partition, records.toArray(RecordBuilder[]::new));
    }
    fixture.produce(
        0,
        command("cancel", "strange", "{\"event_id\":\"kept 0-0\"}").with("ce_source", "/other"),
        command(
            "reschedule", "later", "{\"event_id\":\"kept 0-3\",\"due\":\"2100-01-01T00:00:00Z\"}"),
        // Neither by its type nor by a header that hides it can an operator's command come this
        // way.
        command("cancel", "pause", "{\"scope\":\"tenant\",\"name\":\"acme\"}")
            .with("ce_type", "pause"),
        RecordBuilder.structured(
                RecordBuilder.json("\"data\":{\"scope\":\"tenant\",\"name\":\"acme\"}")
                    .replace("\"work\"", "\"pause\""))
            .header("ce_type", "escapement.cancel")
            .topic(fixture.topic()));
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().decided() == 145);
    List<OutboxEvent.CommandReceipt> answers =
        fixture.database().events().stream()
            .filter(OutboxEvent.CommandReceipt.class::isInstance)
            .map(OutboxEvent.CommandReceipt.class::cast)
            .toList();
    assertThat(answers).hasSize(62);
    assertThat(answers.stream().filter(one -> String.valueOf(one.id()).startsWith("cancel ")))
        .hasSize(60)
        .allSatisfy(
            one ->
                assertThat(one.results())
                    .extracting(CommandResult::result)
                    .containsExactly("CANCELLED_UNSTARTED"));
    assertThat(answers.stream().filter(one -> !String.valueOf(one.id()).startsWith("cancel ")))
        .flatExtracting(OutboxEvent.CommandReceipt::results)
        .extracting(CommandResult::result)
        .containsExactly("NOT_FOUND", "RESCHEDULED");
    assertThat(fixture.decisionsById()).containsEntry("pause", Decision.INVALID);
    assertThat(fixture.database().number("select count(*) from escapement.paused")).isZero();
    assertThat(
            fixture
                .database()
                .number("select count(*) from escapement.task where state = 'SCHEDULED'"))
        .isEqualTo(21);
  }

  @Test
  void aCommandForALockedTaskWaitsAndHoldsUpNoRequest() throws SQLException {
    fixture.produce(0, fixture.request("locked"));
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().decided() == 1);
    try (Connection holder = fixture.database().connection();
        Statement statement = holder.createStatement()) {
      holder.setAutoCommit(false);
      statement.execute("select from escapement.task for update");
      fixture.produce(
          0, command("cancel", "c", "{\"event_id\":\"locked\"}"), fixture.request("behind"));
      fixture.produce(1, fixture.request("beside"));
      await().until(() -> ingest.health().decided() == 3);
    }
    await().until(() -> ingest.health().decided() == 4);
    assertThat(ingest.health().failures()).isZero();
    assertThat(fixture.database().events())
        .filteredOn(OutboxEvent.CommandReceipt.class::isInstance)
        .singleElement()
        .asString()
        .contains("CANCELLED_UNSTARTED");
  }

  private RecordBuilder command(String type, String id, String data) {
    return fixture
        .request(id)
        .with("ce_type", "escapement." + type)
        .without("ce_tenant")
        .value(RecordBuilder.bytes(data));
  }

  @Test
  void brokenRecordsBetweenGoodOnesAreRefusedAlone() {
    long seed = Long.getLong("seed", System.nanoTime());
    HostileRecords hostile = new HostileRecords(seed);
    List<RecordBuilder> records = new ArrayList<>();
    for (int i = 0; i < 400; i++) {
      records.add(hostile.next(i).topic(fixture.topic()));
      records.add(fixture.request("good-" + i));
    }
    fixture.produce(1, records.toArray(RecordBuilder[]::new));
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().decided() == 800);
    Map<String, Decision> decisions = fixture.decisionsById();
    for (int i = 0; i < 400; i++) {
      assertThat(decisions.get("good-" + i)).as("seed %d", seed).isEqualTo(Decision.ACCEPTED);
    }
    assertThat(ingest.health().failures()).as("seed %d", seed).isZero();
    assertThat(ingest.health().isolatedRecords()).as("seed %d", seed).isZero();
    assertThat(fixture.decisionsByRecord())
        .hasSize(800)
        .allSatisfy((r, n) -> assertThat(n).isOne());
  }

  @Test
  void aRecordTooLargeForTheLedgerIsRefusedBySize() {
    fixture.database().execute("update escapement.ledger set max_payload_bytes = 1024");
    fixture.produce(
        0,
        fixture.request("large").value(new byte[1025]),
        fixture.request("fits").value(new byte[1024]));
    fixture.ingest();
    await().until(() -> fixture.decisionsById().containsKey("fits"));
    assertThat(fixture.decisionsById())
        .containsEntry("large", Decision.OVERSIZE)
        .containsEntry("fits", Decision.ACCEPTED);
  }

  @Test
  void aRecordThatTheLedgerCannotStoreIsRefusedAlone() {
    fixture
        .database()
        .execute(
            """
            alter table escapement.intent
              add constraint no_poison check (event_id not like 'poison%')""");
    fixture.produce(0, fixture.requests(0, 5));
    fixture.produce(0, fixture.request("poison-1"));
    fixture.produce(0, fixture.requests(5, 5));
    fixture.produce(1, fixture.requests(10, 5));
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().decided() == 16);
    assertThat(ingest.health().decisions())
        .containsEntry("accepted", 15L)
        .containsEntry("invalid", 1L);
    assertThat(ingest.health().isolatedRecords()).isEqualTo(1);
    OutboxEvent.Receipt refused =
        fixture.receipts().stream()
            .filter(r -> r.decision() == Decision.INVALID)
            .findFirst()
            .orElseThrow();
    assertThat(refused.offset()).isEqualTo(5);
    assertThat(refused.reason()).contains("23514");
    assertThat(refused.id()).isEqualTo("poison-1");
    assertThat(ingest.health().state()).isEqualTo(IngestHealth.State.RUNNING);
  }

  @Test
  void aBatchThatTakesTooLongIsDecidedRecordByRecord() {
    fixture
        .database()
        .execute(
            """
            create function slow() returns trigger language plpgsql as $$
            begin
              if (select count(*) from added) > 1 then
                raise exception 'canceling statement due to statement timeout'
                  using errcode = '57014';
              end if;
              return null;
            end $$;
            create trigger slow after insert on escapement.intent referencing new table as added
            for each statement execute function slow()""");
    fixture.produce(0, fixture.requests(0, 5));
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().decided() == 5);
    assertThat(ingest.health().decisions()).containsOnlyKeys("accepted");
  }

  @Test
  void whereNothingCanBeStoredTheLedgerIsAtFaultAndRecordsWait() {
    fixture.database().execute("alter table escapement.task add constraint none check (id < 0)");
    // The probe must write a task although no unknown tenant is admitted.
    fixture
        .database()
        .execute(
            "select escapement.set_tenant('acme'), escapement.set_limits(p_tenant_tasks => 0)");
    fixture.produce(0, fixture.requests(0, 30));
    IngestAssembly ingest = fixture.ingest();
    await().until(() -> ingest.health().failures() >= 2);
    assertThat(ingest.health().state()).isEqualTo(IngestHealth.State.DEGRADED);
    assertThat(ingest.health().lastError()).contains("violates check constraint \"none\"");
    fixture.database().execute("alter table escapement.task drop constraint none");
    await().until(() -> ingest.health().decided() == 30);
    assertThat(ingest.health().decisions()).containsOnlyKeys("accepted");
  }

  @Test
  void abortedRecordsAreNotDecidedAndThePositionPassesThem() {
    Map<String, Object> transactional = new HashMap<>(fixture.kafka());
    transactional.put("transactional.id", fixture.topic());
    IngestAssembly ingest = fixture.ingest();
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(transactional, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      Future<RecordMetadata> kept = producer.send(fixture.request("kept").toProduce(0));
      producer.commitTransaction();
      producer.beginTransaction();
      Future<RecordMetadata> aborted = producer.send(fixture.request("aborted").toProduce(0));
      producer.flush();
      producer.abortTransaction();
      assertThat(kept.isDone() && aborted.isDone()).isTrue();
    }
    // kept, its marker, aborted, its marker.
    await()
        .until(
            () ->
                fixture
                    .database()
                    .column("select position from escapement.ingest_position")
                    .contains("4"));
    assertThat(fixture.decisionsById()).containsOnlyKeys("kept");
    assertThat(ingest.health().state()).isEqualTo(IngestHealth.State.RUNNING);
  }

  private long committed(int partition) {
    return fixture.committed(fixture.group(), fixture.topic(), partition);
  }
}
