package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ingest.read.CommandReader;
import io.escapement.ingest.read.RecordBuilder;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.CommandRecord;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.outbox.OutboxEvent;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each command is decided once and in order, whatever a record holds. */
@Tag("long")
class CommandKafkaTest {

  private final CommandFixture fixture = new CommandFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void commandsAreExecutedInOrderAndHaveOneReceiptEach() {
    fixture.produce(
        fixture.pauseOf("a"),
        fixture.command("b", "resume", "{\"scope\":\"kind\",\"name\":\"a\"}"),
        fixture.pauseOf("c"),
        fixture.pauseOf("a"),
        RecordBuilder.structured(
                "{\"specversion\":\"1.0\",\"id\":\"d\",\"source\":\"/ops\",\"type\":\"pause\","
                    + "\"data\":{\"scope\":\"kind\",\"name\":\"d\"}}")
            .topic(fixture.topic()));
    IngestAssembly commands = fixture.commands();
    await().until(() -> commands.health().decided() == 5);
    assertThat(fixture.decisions())
        .containsExactly("0 executed", "1 executed", "2 executed", "3 replay", "4 executed");
    assertThat(fixture.paused()).containsExactly("c", "d");
    assertThat(commands.health().state()).isEqualTo(IngestHealth.State.RUNNING);
    assertThat(commands.health().partitions()).isEqualTo(1);
    await()
        .until(
            () -> fixture.servers().committed(fixture.config().group(), fixture.topic(), 0) == 5);
    assertThat(
            fixture.database().column("select distinct who from escapement.actions where id > 1"))
        .contains("/ops (unauthenticated)");
  }

  @Test
  void aBadRecordDoesNotHoldUpTheNext() {
    String deep = "[".repeat(2_000) + "]".repeat(2_000);
    RecordBuilder[] bad = {
      fixture.pauseOf("1").value(null),
      fixture.pauseOf("2").without("ce_type"),
      fixture.command("3", "explode", "{}"),
      fixture.command("4", "pause", "not JSON"),
      fixture.command("5", "pause", "{\"scope\":\"kind\",\"name\":" + deep + "}"),
      fixture.command("6", "retire", "{\"limit\":" + "9".repeat(1_000) + "}"),
      fixture.command("7", "pause", "{\"scope\":\"kind\",\"name\":\"a\\u0000b\"}"),
      fixture.command("8", "pause", "{\"scope\":\"kind\",\"name\":\"\\ud800\"}"),
      fixture.command("9", "pause", "{\"scope\":\"kind\",\"name\":\"a\0b\"}"),
      fixture.command("10", "pause", "{\"scope\":\"kind\",\"name\":\"x\",\"name\":\"y\"}"),
      fixture.command(
          "11", "pause", "{\"scope\":\"kind\",\"name\":\"" + "x".repeat(200_000) + "\"}"),
      fixture.command("12", "pause", "x".repeat(300_000)),
      fixture.pauseOf("13").value(new byte[] {'{', (byte) 0xff, '}'}),
      fixture.pauseOf("14").header("ce_id", new byte[] {(byte) 0xff}),
      fixture.pauseOf("15").with("ce_source", "escapement:me"),
      fixture.command("16", "pause", deep.repeat(50)),
    };
    List<RecordBuilder> all = new ArrayList<>();
    for (int i = 0; i < bad.length; i++) {
      all.add(bad[i]);
      all.add(fixture.pauseOf("sound-" + (char) ('a' + i)));
    }
    fixture.produce(all.toArray(RecordBuilder[]::new));
    IngestAssembly commands = fixture.commands();
    await().until(() -> fixture.receipts().size() == all.size());
    for (OutboxEvent.CommandReceipt receipt : fixture.receipts()) {
      String expected =
          receipt.offset() % 2 == 1 ? "executed" : receipt.offset() == 22 ? "oversize" : "invalid";
      assertThat(receipt.decision().wireName()).as(receipt.toString()).isEqualTo(expected);
    }
    assertThat(fixture.paused()).hasSize(bad.length).allMatch(name -> name.startsWith("sound-"));
    assertThat(
            fixture.database().events().stream()
                .filter(OutboxEvent.DeadLetter.class::isInstance)
                .count())
        .isEqualTo(bad.length - 1);
    assertThat(commands.health().failures()).isZero();
  }

  @Test
  void aZombieExecutesNothingThatItsSuccessorHasExecuted() throws Exception {
    fixture.pause("a", "b", "c");
    ConsumerHooks.Frozen frozen = new ConsumerHooks.Frozen();
    IngestAssembly zombie = fixture.commands(fixture.servers().soonThrownOut(), frozen);
    frozen.polled.await();
    IngestAssembly successor = fixture.commands();
    await().until(() -> successor.health().decided() == 3);
    frozen.release.countDown();
    await().until(() -> zombie.health().fences() > 0);
    fixture.pause("d", "e");
    await().until(() -> fixture.receipts().size() >= 5);
    assertThat(fixture.decisions())
        .containsExactly("0 executed", "1 executed", "2 executed", "3 executed", "4 executed");
  }

  /** The same call, with a position of another topic: nothing is refused. */
  @Test
  void withoutTheFenceTheRecordWouldHaveTwoReceipts() {
    fixture.pause("a");
    fixture.commands();
    await().until(() -> fixture.receipts().size() == 1);
    ConsumerRecord<byte[], byte[]> record =
        fixture.pauseOf("a").offset(0).timestamp(System.currentTimeMillis()).consumed();
    PartitionKey unknown = new PartitionKey(fixture.topic(), UUID.randomUUID(), 0);
    try (TestOperator operator = fixture.database().operator()) {
      CommandRecord again =
          new CommandReader(1_000).read(record, new PositionAdvance(unknown, null, 1));
      operator.command(again);
    }
    assertThat(fixture.decisions()).containsExactly("0 executed", "0 replay");
  }

  @Test
  void aLockIsWaitedForAndTheCommandExecutedOnce() throws Exception {
    fixture.servers().shortenLockTimeout();
    fixture.produce(
        fixture.command("1", "set_limits", "{\"max_tasks\":10,\"max_bytes\":1000}"),
        fixture.pauseOf("b"));
    IngestAssembly commands;
    try (Connection holder = fixture.database().connection();
        Statement s = holder.createStatement()) {
      holder.setAutoCommit(false);
      s.execute("select from escapement.budget for update");
      commands = fixture.commands();
      // The ledger gives up on the lock, and the loop tries again.
      await().until(() -> commands.health().failures() > 0);
      await().until(() -> commands.health().state() == IngestHealth.State.DEGRADED);
      assertThat(fixture.receipts()).isEmpty();
      holder.rollback();
    }
    await().until(() -> fixture.receipts().size() == 2);
    assertThat(fixture.decisions()).containsExactly("0 executed", "1 executed");
    await().until(() -> commands.health().state() == IngestHealth.State.RUNNING);
  }

  @Test
  void aCommandThatAlwaysTakesTooLongIsRefusedAtLastAndHoldsUpNobody() {
    fixture
        .database()
        .execute(
            """
            create function slow() returns trigger language plpgsql as $$
            begin
              if new.name = 'slow' then
                raise exception 'canceling statement due to statement timeout'
                  using errcode = '57014';
              end if;
              return new;
            end $$;
            create trigger slow before insert on escapement.pause
            for each row execute function slow()""");
    fixture.database().execute("select escapement.define_kind('slow')");
    fixture.pause("slow", "a");
    IngestAssembly commands = fixture.commands();
    await().until(() -> fixture.receipts().size() == 2);
    assertThat(fixture.decisions()).containsExactly("0 invalid", "1 executed");
    assertThat(fixture.receipts().get(0).reason()).contains("split it into smaller commands");
    assertThat(commands.health().failures()).isEqualTo(2);
  }

  @Test
  void withoutItsTopicItDoesNotStart() {
    try (TestOperator operator = fixture.database().operator()) {
      TopicNames missing = new TopicNames("missing");
      assertThatThrownBy(
              () ->
                  new IngestAssembly(
                      operator,
                      fixture.servers().kafka(),
                      missing,
                      IngestConfig.ofCommands(missing)))
          .isInstanceOf(IngestException.class)
          .hasMessageContaining("'missing.commands' does not exist")
          .hasMessageContaining("ingest.commands=false");
    }
  }
}
