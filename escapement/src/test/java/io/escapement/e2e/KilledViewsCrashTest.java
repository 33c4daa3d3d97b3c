package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.escapement.assembly.Assembly;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.KindDefinition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The views agree with the ledger when it is quiet, whatever was killed or lost before. */
@Tag("long")
@Order(5)
class KilledViewsCrashTest {

  private static final Logger LOG = LoggerFactory.getLogger(KilledViewsCrashTest.class);
  private static final String INVOICE = "demo.invoice.issue";
  private static final int ROUNDS = Boolean.getBoolean("chaos") ? 10 : 1;
  private static final int TENANTS = 20;

  @TempDir private static Path scratch;
  private static TestServers servers;

  @BeforeAll
  static void startServers() throws Exception {
    servers = TestServers.start();
  }

  @AfterAll
  static void stopServers() throws Exception {
    CloseAll.of(servers);
  }

  @Test
  void whatTheyPublishEqualsTheLedger() throws Exception {
    long seed = Long.getLong("seed", System.nanoTime());
    LOG.info("-Dseed={}", seed);
    Random random = new Random(seed);
    try (Pipeline pipeline = Pipeline.create(servers, "views", scratch)) {
      pipeline.operate(ledger -> ledger.defineKind(KindDefinition.local(INVOICE), "test"));
      pipeline.operate(ledger -> ledger.run("select escapement.set_limits(p_tenant_tasks => 60)"));
      List<PartProcess> started = new ArrayList<>();
      try {
        pipeline.startInThisJvm(Assembly::startIngest);
        pipeline.startInThisJvm(Assembly::startDispatcher);
        PartProcess relay = start(started, pipeline.relay());
        PartProcess views = start(started, views(pipeline));
        // So that the views have a state to lose.
        pipeline.send(events(21, random));
        await().until(() -> !pipeline.read(pipeline.topics().rates()).isEmpty());
        for (int round = 0; round < ROUNDS; round++) {
          pipeline.send(events(round, random));
          (random.nextBoolean() ? views : relay).kill();
          pipeline.send(events(10 + round, random));
          relay.kill();
          views.kill();
          relay = start(started, pipeline.relay());
          views = start(started, views(pipeline));
        }
        awaitPressure(pipeline);
        awaitRates(pipeline);

        // Now events are sent again.
        relay.kill();
        pipeline.awaitNumber(
            "select count(*) from pg_replication_slots where active and database = current_database()",
            0);
        pipeline.execute(
            "select pg_drop_replication_slot(slot_name) from pg_replication_slots"
                + " where database = current_database()");
        pipeline.send(events(20, random));
        pipeline.startInThisJvm(Assembly::startRelay);
        awaitPressure(pipeline);
      } finally {
        started.forEach(PartProcess::close);
      }
    }
  }

  private static PartProcess start(List<PartProcess> started, PartProcess part) {
    started.add(part);
    return part;
  }

  private static PartProcess views(Pipeline pipeline) throws Exception {
    return PartProcess.start(pipeline.distribution(), "views runs", "views");
  }

  /** Some are done, some stay, some find no room. */
  private static List<Event> events(int round, Random random) {
    List<Event> events = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      String tenant = "t" + random.nextInt(TENANTS) * random.nextInt(TENANTS) / TENANTS;
      events.add(
          Event.of("r" + round + "-" + i, tenant, INVOICE)
              .with("\"delayms\":" + (random.nextBoolean() ? 3_600_000 : random.nextInt(3_000))));
    }
    return events;
  }

  private static void awaitPressure(Pipeline pipeline) {
    await("the pressure topic equals the budgets")
        .untilAsserted(
            () -> {
              Map<String, Long> published = new TreeMap<>();
              for (JsonNode one : pipeline.read(pipeline.topics().pressure())) {
                published.put(one.get("tenant").asText(), one.get("usedTasks").asLong());
              }
              Map<String, Long> ledger = new TreeMap<>();
              for (String one :
                  pipeline
                      .text(
                          "select string_agg(coalesce(tenant, '') || '=' || used_tasks, ' ')"
                              + " from escapement.budgets")
                      .split(" ", -1)) {
                int equals = one.indexOf('=');
                ledger.put(one.substring(0, equals), Long.parseLong(one.substring(equals + 1)));
              }
              assertThat(published).isEqualTo(ledger);
              assertThat(
                      pipeline.number(
                          "select count(*) from escapement.task"
                              + " where state < 'DONE' and due_at < now() + interval '1 minute'"))
                  .isZero();
            });
  }

  /** Each event was counted once. */
  private static void awaitRates(Pipeline pipeline) {
    await("the rates equal the ledger's numbers")
        .untilAsserted(
            () -> {
              Map<String, JsonNode> minutes = new TreeMap<>();
              for (JsonNode one : pipeline.read(pipeline.topics().rates())) {
                if (one.has("kind")) {
                  minutes.put(one.get("minute").asText(), one);
                }
              }
              assertThat(sum(minutes, "accepted"))
                  .isEqualTo(pipeline.number("select count(*) from escapement.intent"));
              assertThat(sum(minutes, "done"))
                  .isEqualTo(
                      pipeline.number("select count(*) from escapement.task where state = 'DONE'"));
            });
  }

  private static long sum(Map<String, JsonNode> minutes, String field) {
    return minutes.values().stream().mapToLong(one -> one.get(field).asLong()).sum();
  }
}
