package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.KindDefinition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kill -9} of each part: no promise is lost, none is kept twice. */
@Tag("long")
class KilledPartCrashTest {

  private static final String INVOICE = "demo.invoice.issue";
  private static final int RECORDS = 3_000;

  @TempDir private static Path scratch;
  private static TestServers servers;

  @BeforeAll
  static void startServers() throws Exception {
    servers = TestServers.start(scratch);
  }

  @AfterAll
  static void stopServers() throws Exception {
    CloseAll.of(servers);
  }

  /**
   * Kafka's committed offsets are put back to the start after the kill of ingest: what a kill
   * between the ledger's commit and Kafka's leaves behind, for every batch at once.
   */
  @Test
  void whatKilledPartsHadBegunIsEndedOnceByTheNextOnes() throws Exception {
    try (Pipeline pipeline = Pipeline.create(servers, "killed", scratch)) {
      pipeline.operate(
          ledger ->
              ledger.defineKind(
                  KindDefinition.local(StuckHandler.KIND).withLease(Duration.ofMinutes(5)),
                  "test"));
      pipeline.operate(ledger -> ledger.defineKind(KindDefinition.local(INVOICE), "test"));
      Path begun = scratch.resolve("begun");
      Event stuck = Event.of("stuck", "north", StuckHandler.KIND).about(begun.toString());
      List<RecordMetadata> sent = new ArrayList<>();
      try (PartProcess relay = pipeline.relay();
          PartProcess ingest = pipeline.ingest();
          PartProcess dispatcher = pipeline.dispatcher()) {
        sent.addAll(pipeline.send(stuck));
        await().until(() -> Files.exists(begun));
        dispatcher.kill();
        assertThat(pipeline.text("select state from escapement.task")).isEqualTo("CLAIMED");
        pipeline.execute("update escapement.task set lease_until = clock_timestamp()");

        assertThat(pipeline.awaitDecisions(sent)).containsExactly("accepted");
        sent.addAll(pipeline.send(events(0, RECORDS)));
        await().until(() -> pipeline.number("select count(*) from escapement.intent") > 1);
        ingest.kill();
        relay.kill();
      }
      assertThat(pipeline.number("select count(*) from escapement.intent")).isGreaterThan(1);
      forgetCommittedOffsets(pipeline, sent);
      sent.addAll(pipeline.send(events(RECORDS, 10)));

      try (PartProcess relay = pipeline.relay();
          PartProcess ingest = pipeline.ingest();
          PartProcess dispatcher = pipeline.dispatcher()) {
        assertThat(pipeline.awaitDecisions(sent)).hasSize(RECORDS + 11).containsOnly("accepted");
        pipeline.awaitNumber("select count(*) from escapement.task where state = 'DONE'", 1);
        await().until(() -> !pipeline.changes(stuck).isEmpty());
        for (PartProcess part : List.of(dispatcher, ingest, relay)) {
          assertThat(part.stop().exit()).isZero();
        }
      }
      assertThat(pipeline.number("select count(*) from escapement.intent")).isEqualTo(RECORDS + 11);
      assertThat(pipeline.read(pipeline.topics().receipts())).hasSize(RECORDS + 11);
      assertThat(pipeline.changes(stuck)).containsExactly("done");
      assertThat(
              pipeline.text(
                  "select string_agg(outcome, ',' order by number) from escapement.attempt"))
          .isEqualTo("LEASE_EXPIRED,COMPLETED");
      assertThat(pipeline.text("select convert_from(bytes, 'UTF8') from escapement.effect"))
          .isEqualTo("attempt 2");
      pipeline.assertAuditFindsNothing();
    }
  }

  private static List<Event> events(int from, int count) {
    List<Event> events = new ArrayList<>();
    for (int n = from; n < from + count; n++) {
      events.add(Event.of("n-" + n, "north", INVOICE).with("\"delayms\":3600000"));
    }
    return events;
  }

  private static void forgetCommittedOffsets(Pipeline pipeline, List<RecordMetadata> sent)
      throws Exception {
    Map<TopicPartition, OffsetAndMetadata> start = new HashMap<>();
    for (RecordMetadata record : sent) {
      start.put(new TopicPartition(record.topic(), record.partition()), new OffsetAndMetadata(0L));
    }
    String group = pipeline.topics().prefix() + "-ingest";
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers.bootstrapServers()))) {
      // Kafka refuses while it still believes that the killed member is there.
      await()
          .ignoreExceptions()
          .until(
              () -> {
                admin.alterConsumerGroupOffsets(group, start).all().get();
                return true;
              });
    }
  }
}
