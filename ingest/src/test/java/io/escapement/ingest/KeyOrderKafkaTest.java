package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ingest.read.RecordBuilder;
import io.escapement.ledger.OwnerSession;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tasks of a key run in the order of their partition, whichever path has admitted them. */
@Tag("long")
class KeyOrderKafkaTest {

  private static final int RECORDS = 60;
  private static final int UNSTORABLE = 3;
  private static final int CANCELLED = 14;

  @Test
  void throughPipelinedAndSplitBatchesHoldsAndCommandsThatAreReadAhead() {
    try (IngestFixture fixture = new IngestFixture(2);
        OwnerSession sql = new OwnerSession(fixture.database())) {
      sql.run(
          """
          select set_key_mode('work', 'ORDERED'), set_limits(p_max_tasks => 20);
          alter table intent add constraint odd check (event_id <> '%s')"""
              .formatted(id(UNSTORABLE)));
      fixture.produce(
          0,
          IntStream.range(0, RECORDS)
              .mapToObj(n -> fixture.request(id(n)).with("ce_subject", "k"))
              .toArray(RecordBuilder[]::new));
      fixture.produce(
          0,
          fixture
              .request("cancel")
              .with("ce_type", "escapement.cancel")
              .value(RecordBuilder.bytes("{\"event_id\":\"" + id(CANCELLED) + "\"}")));
      fixture.ingest(fixture.holding().withBatchRecords(8));
      fixture.ingest(fixture.holding().withBatchRecords(8));
      await().until(() -> sql.number("select count(*) from task where state = 'CANCELLED'") == 1);

      List<String> expected =
          IntStream.range(0, RECORDS)
              .filter(n -> n != UNSTORABLE && n != CANCELLED)
              .mapToObj(KeyOrderKafkaTest::id)
              .toList();
      List<String> ran = new ArrayList<>();
      await()
          .until(
              () -> {
                ran.addAll(
                    sql.run(
                        "select event_id from worker_fetch('me', 'default', 10), worker_finish(token)"));
                return ran.size() >= expected.size();
              });
      assertThat(ran).isEqualTo(expected);
      assertThat(sql.run("select detail from audit()")).isEmpty();
    }
  }

  /** Later records have lower ids, because admission sorts by identity. */
  private static String id(int record) {
    return "r" + (999 - record);
  }
}
