package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A record is decided once, even if the process is killed between the ledger's commit and Kafka's.
 */
@Tag("long")
class IngestCrashTest {

  private static final int RECORDS = 40;

  @Test
  void aRecordDecidedBeforeTheKillIsNotDecidedAfterIt() throws Exception {
    try (IngestFixture fixture = new IngestFixture(1)) {
      long before = killBetweenTheCommits(fixture, IngestChild.Kind.REQUESTS);
      assertThat(fixture.committed(fixture.group(), fixture.topic(), 0))
          .as("Kafka knows nothing of it")
          .isEqualTo(-1);
      fixture.produce(0, fixture.requests(RECORDS, RECORDS));
      IngestAssembly next = fixture.ingest();
      fixture.awaitEachDecidedOnce(2 * RECORDS);
      await().until(() -> next.health().decided() == 2 * RECORDS - before);
      assertThat(fixture.intents()).isEqualTo(2 * RECORDS);
    }
  }

  /** What a kill between the two commits leaves behind, for every batch at once. */
  @Test
  void committedOffsetsThatAreBehindTheLedgerAreIgnored() throws Exception {
    try (IngestFixture fixture = new IngestFixture(2)) {
      fixture.produce(0, fixture.requests(0, RECORDS));
      fixture.produce(1, fixture.requests(RECORDS, RECORDS));
      try (IngestAssembly first = fixture.ingest()) {
        await().until(() -> first.health().decided() == 2 * RECORDS);
      }
      Map<TopicPartition, OffsetAndMetadata> behind =
          Map.of(
              new TopicPartition(fixture.topic(), 0),
              new OffsetAndMetadata(0),
              new TopicPartition(fixture.topic(), 1),
              new OffsetAndMetadata(7));
      // Kafka refuses while the group has a member.
      await()
          .ignoreExceptions()
          .untilAsserted(
              () -> fixture.admin().alterConsumerGroupOffsets(fixture.group(), behind).all().get());
      fixture.produce(0, fixture.request("next-0"));
      fixture.produce(1, fixture.request("next-1"));

      fixture.ingest();

      fixture.awaitEachDecidedOnce(2 * RECORDS + 2);
    }
  }

  @Test
  void anIngestThatTrustsKafkasOffsetDecidesAgain() throws Exception {
    try (IngestFixture fixture = new IngestFixture(1)) {
      long before = killBetweenTheCommits(fixture, IngestChild.Kind.UNFENCED);
      try (UnfencedIngest next =
          new UnfencedIngest(
              fixture.database().ingest(),
              fixture.kafka(),
              fixture.topic(),
              fixture.group(),
              ConsumerHooks.NONE)) {
        next.start();
        await().until(() -> fixture.receipts().size() >= before + RECORDS);
      }
      Map<String, Long> decisions = fixture.decisionsByRecord();
      decisions.values().removeIf(times -> times == 1);
      assertThat(decisions).as("the same check finds it").hasSize((int) before);
    }
  }

  @Test
  void aCommandExecutedBeforeTheKillIsNotExecutedAfterIt() throws Exception {
    try (CommandFixture fixture = new CommandFixture()) {
      fixture.pause("a", "b", "c");
      JavaProcess child =
          fixture.servers().child(IngestChild.Kind.COMMANDS, IngestChild.Pause.COMMITTING);
      fixture.servers().kill(child, fixture.config().group());
      // The server ends what the killed process had asked for.
      await()
          .until(
              () ->
                  fixture
                          .database()
                          .number(
                              "select count(*) from pg_stat_activity"
                                  + " where datname = current_database() and state = 'active'"
                                  + " and backend_type = 'client backend'"
                                  + " and pid <> pg_backend_pid()")
                      == 0);
      int before = fixture.decisions().size();
      assertThat(before).isPositive();
      fixture.pause("d");
      IngestAssembly next = fixture.commands();
      await().until(() -> next.health().decided() == 4 - before);
      assertThat(fixture.decisions())
          .containsExactly("0 executed", "1 executed", "2 executed", "3 executed");
      assertThat(
              fixture
                  .database()
                  .number("select count(*) from escapement.actions where source = '/ops'"))
          .isEqualTo(4);
    }
  }

  private static long killBetweenTheCommits(IngestFixture fixture, IngestChild.Kind kind) {
    fixture.produce(0, fixture.requests(0, RECORDS));
    fixture.kill(fixture.child(kind, IngestChild.Pause.COMMITTING), fixture.group());
    long before = fixture.receipts().size();
    assertThat(before).isPositive();
    return before;
  }
}
