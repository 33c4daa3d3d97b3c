package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.operations.ReadLedger;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LedgerRestartKafkaTest {

  @Tag("long")
  @Test
  void ingestOutlivesItsDatabaseAndDecidesEachRecordOnce(@TempDir Path directory) throws Exception {
    try (IngestFixture fixture = new IngestFixture(2)) {
      EmbeddedDatabase database = MigratedServer.start(directory.resolve("data"), 0, Map.of());
      int port = database.port();
      LedgerConfig config = MigratedServer.config(database);
      try (TestOperator operator = new TestOperator(config)) {
        operator.defineKind(KindDefinition.local("work"), "test");
      }
      try (IngestLedger ledger =
              new IngestLedger(IngestFixture.impatient(config, config.lockTimeout()));
          IngestAssembly ingest =
              new IngestAssembly(ledger, fixture.kafka(), fixture.topics(), fixture.config())) {
        ingest.start();
        fixture.produce(0, fixture.requests(0, 200));
        await().until(() -> ingest.health().decided() == 200);

        database.close();
        fixture.produce(1, fixture.requests(200, 200));
        await().until(() -> ingest.health().state() == IngestHealth.State.DEGRADED);
        assertThat(ingest.health().partitions()).as("it stays in the group").isEqualTo(2);

        database = MigratedServer.start(directory.resolve("data"), port, Map.of());
        await().until(() -> ingest.health().decided() == 400);
        fixture.produce(0, fixture.requests(400, 100));
        await().until(() -> ingest.health().state() == IngestHealth.State.RUNNING);
        await().until(() -> ingest.health().decided() == 500);
      }
      try (ReadLedger reader = new ReadLedger(config)) {
        assertThat(reader.status().budgets().getFirst().usedTasks()).isEqualTo(500);
        assertThat(reader.audit()).isEmpty();
      } finally {
        database.close();
      }
    }
  }
}
