package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.client.CancelResult;
import io.escapement.client.EscapementClient;
import io.escapement.client.Outcome;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.DamagedBroker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka takes no requests for longer than the client's deadline, but not as long as run waits. */
@Tag("production")
class ClientOutageKafkaTest {
  private static final Duration DEADLINE = Duration.ofSeconds(2);
  private static final Duration WITHIN = Duration.ofMinutes(1);
  private static final List<AutoCloseable> STARTED = new ArrayList<>();

  private static DamagedBroker broker;
  private static EmbeddedDatabase server;
  private static Assembly assembly;

  /** It has the default deadline. */
  private static EscapementClient patient;

  @BeforeAll
  static void start(@TempDir Path data) {
    broker = started(new DamagedBroker(data));
    server = started(EmbeddedDatabase.start(null, 0, Map.of()));
    assembly =
        new Assembly(
            Config.defaults()
                .withServers(server.jdbcUrl("postgres"), "postgres", broker.bootstrapServers())
                .with(Key.TOPICS_PARTITIONS, "1"));
    assembly.migrate();
    assembly.createTopics(List.of());
    server.execute("postgres", "select escapement.define_kind('work')");
    started(assembly.startRelay());
    started(assembly.startIngest());
    patient = started(EscapementClient.create(assembly.clientConfig()));
  }

  private static <T extends AutoCloseable> T started(T part) {
    STARTED.add(part);
    return part;
  }

  @AfterAll
  static void stop() throws Exception {
    for (AutoCloseable part : STARTED.reversed()) {
      part.close();
    }
  }

  /** A frozen broker stores the first copies when it wakes up. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void runSendsAgainAndKeepsTheOrderOfAKey(boolean frozen) {
    Request template = Request.of("work").source("/" + frozen).key("k");
    List<Request> requests = IntStream.range(0, 4).mapToObj(n -> template.id("" + n)).toList();
    List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
    try (EscapementClient client = hasty()) {
      Runnable end = beginOutage(frozen);
      try {
        for (Request request : requests) {
          outcomes.add(client.run(request, WITHIN));
          awaitDeadline(client);
        }
      } finally {
        end.run();
      }
      await().until(() -> tasks("/" + frozen) == requests.size());
      requests.forEach(request -> patient.cancel(request).join());
      assertThat(outcomes)
          .extracting(outcome -> outcome.join().state())
          .containsOnly(Outcome.State.CANCELLED);
    }
    assertThat(
            server.number(
                "postgres",
                "select string_agg(event_id, '' order by first_task)::bigint from escapement.intent"
                    + " where namespace = '/%s'".formatted(frozen)))
        .isEqualTo(123);
  }

  @Test
  void aRequestThatIsCancelledInTheOutageIsNotSentAgainNorCalledUnsent() {
    Request request = Request.of("work").source("/cancelled").id("1");
    try (EscapementClient client = hasty()) {
      Runnable end = beginOutage(false);
      try {
        CompletableFuture<Outcome> outcome = client.run(request, WITHIN);
        awaitDeadline(client);
        assertThat(client.cancel(request).join()).isNotInstanceOf(CancelResult.Cancelled.class);
        assertThat(outcome.join().receipt()).isInstanceOf(Receipt.Unanswered.class);
      } finally {
        end.run();
      }
      await().until(() -> client.submit(Request.of("work")).join() instanceof Receipt.Accepted);
    }
    assertThat(tasks("/cancelled")).isZero();
  }

  /** Returns a client that knows its topics, so that its producer takes records in an outage. */
  private static EscapementClient hasty() {
    EscapementClient client =
        EscapementClient.create(assembly.clientConfig().withDeadline(DEADLINE));
    await()
        .until(
            () ->
                client.run(Request.of("work"), DEADLINE).join().receipt()
                    instanceof Receipt.Accepted);
    return client;
  }

  private static void awaitDeadline(EscapementClient client) {
    assertThat(client.submit(Request.of("work")).join()).isNotInstanceOf(Receipt.Accepted.class);
  }

  /** Returns what ends it. */
  private static Runnable beginOutage(boolean frozen) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    String topic = assembly.config().topics().requests();
    broker.deny(
        (request, action) -> {
          if (DamagedBroker.is(request, ApiKeys.PRODUCE)
              && action.resourcePattern().name().equals(topic)
              && !ended.isDone()) {
            if (!frozen) {
              throw new NotEnoughReplicasException("a replica is down");
            }
            ended.join();
          }
          return false;
        });
    return () -> ended.complete(null);
  }

  private static long tasks(String source) {
    return server.number(
        "postgres",
        "select count(*) from escapement.intent where namespace = '%s'".formatted(source));
  }
}
