package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.CatchUpCalls;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.PositionAdvance.WhenFull;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Does what ingest does with a topic of delayed records that has two partitions. */
abstract class DelayedTopicFixture {
  @RegisterExtension final TestLedger db = TestLedger.reused();
  @AutoClose final OwnerSession sql = new OwnerSession(db);

  String source = "own.later";
  final CatchUpCalls catchUp = db.ingest().catchUp();
  final Instant start = Instant.now().minusSeconds(60).truncatedTo(ChronoUnit.MILLIS);
  final Map<Integer, Long> ends = new HashMap<>();
  final Map<Integer, Long> positions = new HashMap<>();
  UUID topicId = UUID.randomUUID();
  int sentSoFar;

  /** Without a topic, it is a cancellation. Each is sent later than the one before. */
  record Sent(
      String source,
      int partition,
      long offset,
      Instant at,
      String id,
      String topic,
      String value,
      String eventId) {
    Submission.Request request(int index) {
      String json =
          "{'topic': '%s', 'value': %s}".formatted(topic, value == null ? null : "'" + value + "'");
      return new Submission.Request(
          index,
          offset,
          "/" + source,
          eventId,
          "acme",
          "kafka",
          id,
          at,
          topic == null ? null : at.plusSeconds(30),
          null,
          null,
          "application/vnd.escapement.delayed+json",
          topic == null ? new byte[0] : json.replace('\'', '"').getBytes(UTF_8),
          RecordEnvelope.EMPTY,
          Map.of());
    }
  }

  @BeforeEach
  void defineChannel() {
    sql.run("select define_kafka_channel('kafka', '{orders, mails}')");
  }

  @AfterEach
  void audit() {
    assertThat(sql.run("select detail from audit()")).isEmpty();
  }

  Sent record(int partition, String id, String value) {
    return send(partition, id, "orders", value);
  }

  Sent cancellation(int partition, String id) {
    return send(partition, id, null, null);
  }

  Sent send(int partition, String id, String topic, String value) {
    long offset = ends.merge(partition, 1L, Long::sum) - 1;
    return new Sent(
        source,
        partition,
        offset,
        start.plusMillis(sentSoFar++),
        id,
        topic,
        value,
        partition + "-" + offset);
  }

  PartitionKey key(int partition) {
    return new PartitionKey(source, topicId, partition);
  }

  void admit(Sent... records) {
    List<Integer> partitions = Stream.of(records).map(Sent::partition).distinct().toList();
    List<PositionAdvance> advances = new ArrayList<>();
    for (int partition : partitions) {
      long last =
          Stream.of(records)
              .filter(one -> one.partition() == partition)
              .mapToLong(Sent::offset)
              .max()
              .orElseThrow();
      advances.add(
          new PositionAdvance(
              key(partition),
              positions.put(partition, last + 1),
              last + 1,
              null,
              WhenFull.HOLD_FOR_LEDGER));
    }
    List<Submission> requests =
        Stream.of(records)
            .<Submission>map(one -> one.request(partitions.indexOf(one.partition())))
            .toList();
    Admission.Decided decided =
        (Admission.Decided) db.ingest().admit(new AdmissionBatch(advances, requests), true);
    decided
        .held()
        .forEach(held -> positions.put(partitions.get(held.positionIndex()), held.offset()));
  }

  List<CatchUpCalls.RecordSource> sources() {
    return catchUp.recordSources(List.of(source));
  }

  private void releaseDeferred() {
    Instant now = Instant.EPOCH.plus(sql.number("select to_micros(now())"), ChronoUnit.MICROS);
    ends.forEach((partition, end) -> catchUp.release(key(partition), end, now, 100));
  }

  boolean reportEnds() {
    releaseDeferred();
    Map<PartitionKey, Long> byKey = new HashMap<>();
    ends.forEach((partition, end) -> byKey.put(key(partition), end));
    return catchUp.recordsRead(source, byKey, sources().getFirst().clock());
  }

  List<String> claim() {
    releaseDeferred();
    sql.run("select advance_keys(100)");
    return sql.run(
        "select convert_from(value, 'UTF8')::json ->> 'value' from claim_next(random()::text, 'default', 10)");
  }

  List<String> states() {
    return sql.run("select event_id || ' ' || state from requests order by 1");
  }

  long task(String id) {
    return sql.number("select task from requests where event_id = '" + id + "'");
  }

  List<String> problem(String name) {
    return sql.run(
        "select detail || '; ' || next_step from problems() where problem = '" + name + "'");
  }

  List<String> reasons() {
    return db.events().stream()
        .filter(OutboxEvent.Receipt.class::isInstance)
        .map(event -> ((OutboxEvent.Receipt) event).reason())
        .toList();
  }
}
