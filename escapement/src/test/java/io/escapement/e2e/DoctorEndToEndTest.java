package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.Distribution.Result;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the doctor says of worlds that are sound, and of worlds that are not. */
@Tag("long")
class DoctorEndToEndTest {

  @TempDir private Path scratch;
  private TestServers servers;
  private Distribution escapement;

  @AfterEach
  void stop() throws Exception {
    CloseAll.of(servers);
  }

  @Test
  void aWorldIsExaminedFromNothingToSoundAndBroken() throws Exception {
    servers = TestServers.withOwnPostgres(Map.of("fsync", "on", "full_page_writes", "on"));
    escapement = servers.full(scratch);
    expect(1, "error  PostgreSQL: ledger.url: ", "run 'escapement migrate' first");

    Result migrated = escapement.call("migrate");
    assertThat(migrated.exit()).as(migrated.err()).isZero();
    Result sound = escapement.call("doctor");
    assertThat(sound.exit()).as(sound.out()).isZero();
    assertThat(sound.out()).doesNotContain("error  ").contains("warning  kinds: none is defined");

    assertThat(sound.out()).contains("parts checked: ingest, relay, dispatch, console, migrate");
    Result named = escapement.call("doctor", "--part=server,submit", "--part=migrate");
    assertThat(named.exit()).as(named.toString()).isZero();
    assertThat(named.out())
        .contains("parts checked: ingest, relay, dispatch, views, console, migrate, submit");
    assertThat(escapement.call("doctor", "--part=relais").exit()).isEqualTo(2);

    String deadLetters = servers.topics().deadLetters();
    servers.execute("update escapement.ledger set max_payload_bytes = 5000000");
    expect(0, "warning  topic " + deadLetters + ": max.message.bytes=", "set it to 5278528");
    String large = "--topics-prefix=" + servers.name() + "-large";
    assertThat(escapement.call("migrate", large).exit()).isZero();
    Result enlarged = escapement.call("doctor", large);
    assertThat(enlarged.out()).as("new topics are made as large").doesNotContain("max.message");
    servers.execute("update escapement.ledger set max_payload_bytes = 262144");

    servers.execute(
        "update escapement.flyway_schema_history set checksum = 1"
            + " where script = 'R__admit.sql'");
    expect(1, "error  schema: lacks R__admit.sql of this version", "run escapement migrate");
    Result ingest = escapement.call("ingest");
    assertThat(ingest.exit()).isEqualTo(1);
    assertThat(ingest.err().lines())
        .containsExactly(
            "escapement: schema: lacks R__admit.sql of this version; run escapement migrate");
    assertThat(escapement.call("dispatch").exit()).isEqualTo(1);

    servers.execute(
        "insert into escapement.ingest_position (topic_id, partition, topic, position, held_since,"
            + " held_for) values (gen_random_uuid(), 3, 'escapement.requests', 41, now(),"
            + " 'global_full')");
    assertThat(escapement.call("status").out())
        .contains("partition 3 of escapement.requests waits at offset 41 for room in a budget")
        .contains("relay: nothing has been relayed yet");
  }

  @Test
  void serversThatAreAwayAreFindingsBoth() throws Exception {
    escapement = Distribution.full(scratch);
    escapement
        .with("ESCAPEMENT_LEDGER_URL", "jdbc:postgresql://127.0.0.1:1/x")
        .with("ESCAPEMENT_KAFKA_BOOTSTRAP_SERVERS", "127.0.0.1:2")
        .with("ESCAPEMENT_KAFKA_TIMEOUT", "1s");
    Result examined = escapement.call("doctor");
    assertThat(examined.exit()).isEqualTo(1);
    assertThat(examined.out().lines())
        .hasSize(3)
        .anyMatch(
            line -> line.startsWith("error  PostgreSQL: ledger.url: PostgreSQL does not answer"))
        .anyMatch(line -> line.startsWith("error  Kafka: kafka.bootstrap-servers"))
        .anyMatch(line -> line.equals("errors: 2, warnings: 0"));
  }

  private void expect(int exit, String start, String cure) throws Exception {
    Result examined = escapement.call("doctor");
    assertThat(examined.exit()).as(examined.out() + examined.err()).isEqualTo(exit);
    assertThat(examined.out().lines())
        .as(examined.out())
        .anyMatch(line -> line.startsWith(start) && line.contains(cure));
  }
}
