package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.Distribution.Started;
import io.escapement.event.EventLimits;
import io.escapement.ledger.OnlyWithChaos;
import java.io.OutputStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@code submit} with files as people save them, on the launcher's default heap. */
@Tag("long")
@Order(SharedPipeline.ORDER)
@ExtendWith(SharedPipeline.class)
class SubmitEndToEndTest {

  @TempDir private static Path scratch;
  private Pipeline pipeline = SharedPipeline.get();

  @Test
  void aPrettyArrayFromWindowsThroughAPipeIsAReplayOfTheCleanFile() throws Exception {
    String deep = "[".repeat(150) + "]".repeat(150);
    String first = event("a", "{\"fee\":19.90,\"name\":\"Zoë\"}");
    String second = event("b", deep);
    pipeline.execute("select escapement.define_kind('test.file')");
    Result clean = submit(first + "\n" + second + "\n");
    assertThat(clean.out()).as(clean.toString()).containsPattern("accepted +2");

    String pretty = ("\uFEFF[" + first + "," + second + "]").replace(",", ",\r\n    ");
    Started piped = pipeline.distribution().start("submit", "/dev/stdin");
    try (OutputStream in = piped.process().getOutputStream()) {
      in.write(pretty.getBytes(UTF_16LE));
    }
    assertThat(piped.process().waitFor()).as(piped.read().toString()).isZero();
    assertThat(piped.read().out()).containsPattern("replay +2");

    Result broken = submit(event("c", "1") + "\n{\"id\":");
    assertThat(broken.exit()).as(broken.toString()).isEqualTo(2);

    String large = event("d", "\"" + "x".repeat(300_000) + "\"");
    Result mixed = submit(String.join("\n", event("c", "1"), event("a", "2"), "{}", "", large));
    assertThat(mixed.exit()).as(mixed.toString()).isEqualTo(1);
    assertThat(mixed.out())
        .as("c is new, so nothing of the broken file was sent")
        .containsPattern("accepted +1")
        .containsPattern("1 × conflict.*\\(line 2\\)")
        .containsPattern("1 × invalid.*\\(line 3\\)")
        .containsPattern("1 × oversize.*\\(line 5\\)");
  }

  /** No receipt comes until the relay starts, so the client keeps all events that it is given. */
  @Test
  @OnlyWithChaos
  void eventsAtTheLimitThatTogetherExceedTheHeapAreAllAnswered() throws Exception {
    try (TestServers servers = TestServers.start();
        Pipeline own = Pipeline.create(servers, "submit", scratch);
        Admin admin = Admin.create(Map.of("bootstrap.servers", servers.bootstrapServers()))) {
      pipeline = own;
      own.execute("select escapement.define_kind('test.file')");
      NewTopic large =
          new NewTopic(own.topics().tenantRequests("large"), 1, (short) 1)
              .configs(Map.of("max.message.bytes", Integer.toString(2 * EventLimits.MAX_BYTES)));
      admin.createTopics(List.of(large)).all().get();
      try (PartProcess ingest = own.ingest()) {
        submitLargeEventsAndStartTheRelay();
        assertThat(ingest.stop().exit()).isZero();
      }
    }
  }

  private void submitLargeEventsAndStartTheRelay() throws Exception {
    Path file = scratch.resolve("large.jsonl");
    int room = EventLimits.MAX_BYTES - event("large-00", "\"€\"").getBytes(UTF_8).length;
    String data = "\"€" + "x".repeat(room) + "\"";
    try (Writer out = Files.newBufferedWriter(file)) {
      for (int i = 10; i < 40; i++) {
        out.write(event("large-" + i, data) + "\n");
      }
    }
    Distribution usual = pipeline.distribution();
    // For so much text, the second JIT compiler pays.
    Started submit =
        usual
            .at(usual.home())
            .with(Distribution.JAVA_OPTIONS, usual.javaOptions() + " -XX:TieredStopAtLevel=4")
            .start("submit", file.toString(), "--tenant=large", "--timeout=300");
    try {
      await().until(() -> !submit.process().isAlive() || largeRecords() >= 3);
      pipeline.startInThisJvm(Assembly::startRelay);
      assertThat(submit.process().waitFor()).as(submit.read().toString()).isEqualTo(1);
      assertThat(submit.read().out()).as(submit.read().toString()).containsPattern("oversize +30");
    } finally {
      submit.process().destroyForcibly();
    }
  }

  private long largeRecords() throws Exception {
    TopicPartition only = new TopicPartition(pipeline.topics().tenantRequests("large"), 0);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", pipeline.bootstrapServers()))) {
      return admin
          .listOffsets(Map.of(only, OffsetSpec.latest()))
          .partitionResult(only)
          .get()
          .offset();
    }
  }

  private Result submit(String text) throws Exception {
    Path file = Files.writeString(Files.createTempFile(scratch, "events", ".jsonl"), text);
    return pipeline.distribution().call("submit", file.toString());
  }

  private static String event(String id, String data) {
    return """
        {"specversion":"1.0","source":"/file","id":"%s","type":"test.file","tenant":"large",\
        "data":%s}"""
        .formatted(id, data);
  }
}
