package io.escapement.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestLedger;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A user may copy a source from the console. The user's own kinds must be left alone. */
class SampleScriptsPostgresTest {

  private final TestLedger db = TestLedger.create();
  private final OwnerSession sql = new OwnerSession(db);

  /** The sample and the user each have two schedules, a quarantined task and a parked one. */
  @BeforeEach
  void fill() {
    sql.run(
        """
        select define_channel('fax', 'OPAQUE', '1 second');
        create temporary table sent as select owner || '.' || noun as k, channel, seen
        from unnest('{demo,mine}'::text[]) owner,
          (values ('print', 'local', 'POISONED'), ('send', 'fax', 'TIMEOUT')) f(noun, channel, seen);
        select define_kind(k, p_channels => array[channel]) from sent;
        select define_schedule('/demo/shop', k, k, p_every => '1 day'),
          submit('/demo/shop', k, 'north', k, '{}') from sent;
        select count(*) from claim_tasks('w', array(select id from task));
        select observe(array[t.id], '{1}', array[s.seen]) from task t join sent s on s.k = t.kind""");
  }

  @AfterEach
  void drop() {
    sql.close();
    db.drop();
  }

  private List<String> statesAfter(String script) throws IOException {
    try (InputStream file = DemoSetup.class.getResourceAsStream(script)) {
      sql.run(new String(file.readAllBytes(), UTF_8));
    }
    return sql.run("select status from task_summaries order by kind");
  }

  @Test
  void theEndOfTheSampleLeavesTheUsersKindsAlone() throws IOException {
    assertThat(statesAfter("sample-end.sql"))
        .containsExactly("CANCELLED", "FAILED", "QUARANTINED", "PARKED");
    assertThat(sql.run("select kind from schedules")).containsOnly("mine.print", "mine.send");
  }

  @Test
  void tidyingLeavesTheUsersKindsAlone() throws IOException {
    sql.run(
        """
        update attempt set finished_at = finished_at - interval '1 hour',
          claimed_at = claimed_at - interval '1 hour'""");
    assertThat(statesAfter("sample-tidy.sql"))
        .containsExactly("RETRYING", "DONE", "QUARANTINED", "PARKED");
  }
}
