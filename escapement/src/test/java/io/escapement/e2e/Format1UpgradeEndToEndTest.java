package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.escapement.ledger.ReleasedLedger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Today's relay and dispatcher continue where those of format 1 stopped. */
@Tag("long")
class Format1UpgradeEndToEndTest {

  @Test
  void convertedWorkIsFinishedAndRelayedOnce(@TempDir Path scratch) throws Exception {
    List<String> keys = new CopyOnWriteArrayList<>();
    HttpServer provider =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    provider.createContext(
        "/",
        call -> {
          keys.add(String.valueOf(call.getRequestHeaders().getFirst("Idempotency-Key")));
          call.sendResponseHeaders(201, -1);
          call.close();
        });
    provider.start();
    try (TestServers servers = TestServers.start();
        Pipeline pipeline = Pipeline.create(servers, "format1", scratch)) {
      Path channels = Files.createDirectory(scratch.resolve("channels"));
      Files.writeString(
          channels.resolve("hook.properties"),
          "url = http://127.0.0.1:" + provider.getAddress().getPort() + "/");
      pipeline.distribution().with("ESCAPEMENT_DISPATCHER_CHANNELS", channels.toString());
      restore(servers, pipeline);

      Distribution.Result migrated = pipeline.distribution().call("migrate");
      assertThat(migrated.exit()).as(migrated.err()).isZero();
      try (PartProcess relay = pipeline.relay();
          PartProcess dispatcher = pipeline.dispatcher()) {
        pipeline.awaitNumber("select count(*) from escapement.task where state = 'DONE'", 8);
        await().until(() -> reportedDone(pipeline).size() >= 7);
        assertThat(dispatcher.stop().exit()).isZero();
        assertThat(relay.stop().exit()).isZero();
      }

      assertThat(reportedDone(pipeline))
          .containsExactlyInAnyOrder(
              "sent", "due", "running", "retried", "sending", "refused", "unanswered");
      assertThat(pipeline.headers(pipeline.topics().outcomes(), "ce_repeated")).isEmpty();
      assertThat(pipeline.read(pipeline.topics().receipts()))
          .extracting(receipt -> receipt.path("decision").asText())
          .containsExactlyInAnyOrder("accepted", "invalid", "executed");
      assertThat(pipeline.number("select count(*) from escapement.effect")).isEqualTo(4);
      String oldKeys =
          "select string_agg(key, ' ') from handed_out"
              + " where event_id in ('sending', 'refused', 'unanswered')";
      assertThat(keys).containsExactlyInAnyOrder(pipeline.text(oldKeys).split(" "));
      pipeline.assertAuditFindsNothing();
    } finally {
      provider.stop(0);
    }
  }

  private static List<String> reportedDone(Pipeline pipeline) throws Exception {
    return pipeline.read(pipeline.topics().outcomes()).stream()
        .filter(outcome -> outcome.path("change").asText().equals("done"))
        .map(outcome -> outcome.path("id").asText())
        .toList();
  }

  /**
   * A dump has neither a slot nor a log, so its outbox is written again behind a new slot. The old
   * relay has sent the two rows of the request "done", without confirming them to the slot.
   */
  private static void restore(TestServers servers, Pipeline pipeline) throws Exception {
    String name = pipeline.topics().prefix();
    // Format 1 did not claim its topics.
    String ledger = pipeline.text("select id from escapement.ledger");
    pipeline.deleteTopics(List.of(pipeline.topics().owner() + "1-" + ledger));
    pipeline.execute("drop schema escapement cascade; drop publication escapement_outbox");
    ReleasedLedger.FORMAT_1.restore(pipeline.distribution().config().ledger());
    pipeline.execute("select pg_create_logical_replication_slot('" + name + "', 'pgoutput')");
    rewriteOutbox(pipeline, "id <= 2");
    String position =
        pipeline.text(
            """
            select json_build_object('system', system_identifier::text, 'timeline', timeline_id,
              'lsn', pg_current_wal_insert_lsn(), 'index', 2)
            from pg_control_system(), pg_control_checkpoint()""");
    rewriteOutbox(pipeline, "id > 2");
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers.bootstrapServers()),
            new StringSerializer(),
            new StringSerializer())) {
      producer
          .send(new ProducerRecord<>(pipeline.topics().relayPosition(), 0, name, position))
          .get();
    }
  }

  private static void rewriteOutbox(Pipeline pipeline, String condition) throws Exception {
    pipeline.execute(
        """
        with gone as (delete from escapement.outbox where %s returning *)
        insert into escapement.outbox overriding system value select * from gone order by id"""
            .formatted(condition));
  }
}
