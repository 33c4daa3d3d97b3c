package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.assembly.Assembly;
import io.escapement.config.Config;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.dispatcher.http.HttpChannel;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.Payloads;
import io.escapement.ledger.Payloads.Payload;
import io.escapement.ledger.TestOperator;
import io.escapement.runtime.DispatcherStarter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generated data goes through both modes and {@code enqueue} to a handler and to an HTTP channel.
 * Each request is then repeated in the other ways, and must be a replay.
 */
@Tag("long")
class PayloadsEndToEndTest {

  private static final int PAYLOADS = 150;
  private static final String HANDLED = "test.handled";
  private static final String CALLED = "test.called";

  private enum Way {
    STRUCTURED,
    BINARY,
    ENQUEUE
  }

  private record Sent(String id, String kind, Payload payload) {}

  private final long seed = Payloads.seed();
  private final Payloads payloads = new Payloads(seed);
  private final Queue<String> arrived = new ConcurrentLinkedQueue<>();

  private final EffectHandler handler =
      new EffectHandler() {
        @Override
        public String kind() {
          return HANDLED;
        }

        @Override
        public HandlerResult handle(Task task) {
          arrived.add(describe(task.eventId(), task.dataContentType(), task.data()));
          return HandlerResult.done(new byte[0]);
        }
      };

  @Test
  void dataArrivesByteForByteAndARetryIsAReplay(@TempDir Path scratch) throws Exception {
    HttpServer provider =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1_000);
    provider.createContext(
        "/",
        exchange -> {
          arrived.add(
              describe(
                  exchange.getRequestURI().getPath().substring(1),
                  exchange.getRequestHeaders().getFirst("Content-Type"),
                  exchange.getRequestBody().readAllBytes()));
          exchange.sendResponseHeaders(202, -1);
          exchange.close();
        });
    provider.start();
    String url = "http://127.0.0.1:" + provider.getAddress().getPort() + "/{id}";
    try (TestServers servers = TestServers.start();
        Pipeline pipeline = Pipeline.createWithoutProcesses(servers, "payloads", scratch)) {
      pipeline.startInThisJvm(Assembly::startIngest);
      pipeline.operate(
          ledger -> {
            ledger.defineChannel(TestOperator.opaque("shop", Duration.ofSeconds(20)), "test");
            ledger.defineKind(KindDefinition.local(CALLED).withChannel("shop"), "test");
            ledger.defineKind(KindDefinition.local(HANDLED), "test");
          });
      Map<Way, List<Sent>> first = new HashMap<>();
      List<String> expected = new ArrayList<>();
      for (int i = 0; i < PAYLOADS; i++) {
        Payload payload = payloads.next();
        for (Way way : Way.values()) {
          for (String kind : List.of(HANDLED, CALLED)) {
            if (way != Way.ENQUEUE || isText(payload)) {
              Sent sent = new Sent(way + "-" + kind + "-" + i, kind, payload);
              first.computeIfAbsent(way, key -> new ArrayList<>()).add(sent);
              String type = way == Way.STRUCTURED ? payload.impliedType() : payload.contentType();
              if (type == null && kind.equals(CALLED)) {
                type = "application/octet-stream";
              }
              expected.add(describe(sent.id(), type, payload.bytes()));
            }
          }
        }
      }
      for (Way way : Way.values()) {
        send(way, first.get(way), servers, pipeline);
      }
      pipeline.awaitNumber("select count(*) from escapement.task", expected.size());

      List<Sent> all = first.values().stream().flatMap(List::stream).toList();
      for (Way way : Way.values()) {
        send(way, all, servers, pipeline);
      }
      int records = first.get(Way.STRUCTURED).size() + first.get(Way.BINARY).size();
      pipeline.awaitNumber(
          "select sum(position) from escapement.ingest_position", records + 2L * all.size());
      pipeline.awaitNumber("select count(*) from escapement.enqueued", 0);
      assertThat(pipeline.number("select count(*) from escapement.refusals"))
          .as("seed %d", seed)
          .isZero();

      Config config =
          Config.of(
              Map.of(
                  "ledger.url", pipeline.ledgerUrl(),
                  "topics.prefix", pipeline.topics().prefix(),
                  "kafka.bootstrap-servers", servers.bootstrapServers()));
      try (Dispatcher dispatcher =
          DispatcherStarter.start(
              config,
              List.of(handler),
              List.of(HttpChannel.of("test", "shop", Map.of("url", url))))) {
        await().until(() -> dispatcher.stats().done() == expected.size());
      }
      assertThat(arrived).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(expected);
    } finally {
      provider.stop(0);
    }
  }

  private void send(Way way, List<Sent> requests, TestServers servers, Pipeline pipeline)
      throws Exception {
    if (way == Way.ENQUEUE) {
      List<String> calls =
          requests.stream()
              .filter(sent -> isText(sent.payload()))
              .map(PayloadsEndToEndTest::enqueue)
              .toList();
      pipeline.execute(String.join(";", calls));
      return;
    }
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers.bootstrapServers()),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      for (Sent sent : requests) {
        var _ = producer.send(record(way, sent, pipeline.topics().requests()));
      }
    }
  }

  private ProducerRecord<byte[], byte[]> record(Way way, Sent sent, String topic) {
    Map<String, String> attributes =
        Map.of("source", "/e2e", "id", sent.id(), "type", sent.kind(), "tenant", "north");
    if (way == Way.STRUCTURED) {
      String[] members =
          attributes.entrySet().stream()
              .map(one -> "\"%s\":\"%s\"".formatted(one.getKey(), one.getValue()))
              .toArray(String[]::new);
      return new ProducerRecord<>(topic, payloads.event(sent.payload(), members).getBytes(UTF_8));
    }
    byte[] data = sent.payload().bytes();
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(topic, data.length == 0 ? null : data);
    record.headers().add("ce_specversion", "1.0".getBytes(UTF_8));
    attributes.forEach((name, value) -> record.headers().add("ce_" + name, value.getBytes(UTF_8)));
    if (sent.payload().contentType() != null) {
      record.headers().add("content-type", sent.payload().contentType().getBytes(UTF_8));
    }
    return record;
  }

  /** Only text without NUL can be enqueued. */
  private static boolean isText(Payload payload) {
    String text = new String(payload.bytes(), UTF_8);
    return text.indexOf('\0') < 0 && Arrays.equals(text.getBytes(UTF_8), payload.bytes());
  }

  private static String describe(String id, @Nullable String contentType, byte[] data) {
    return id + " " + contentType + " " + HexFormat.of().formatHex(data);
  }

  private static String enqueue(Sent sent) {
    String type = sent.payload().contentType();
    return """
        select escapement.enqueue('/e2e', '%s', '%s', convert_from(decode('%s', 'hex'), 'UTF8'),
          'north', p_content_type => %s)"""
        .formatted(
            sent.id(),
            sent.kind(),
            HexFormat.of().formatHex(sent.payload().bytes()),
            type == null ? "null" : "'" + type + "'");
  }
}
