package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Which tasks a claim leaves out as suspects. */
class LostLeasesPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();

  @Test
  void aTaskIsASuspectFromALostLeaseUntilAWorkerReportsItsEnd() {
    submit("TRANSACTIONAL", "null");
    assertThat(claim(0)).isEqualTo("CLAIMED 1 4");
    loseLease();
    assertThat(claim(0)).isEqualTo("SUSPECT 1 3");
    assertThat(claim(1)).isEqualTo("CLAIMED 2 3");
    observe(2, "RELEASED");
    assertThat(claim(0)).isEqualTo("SUSPECT 1 3");
    // As dispatchers of earlier versions do.
    assertThat(claim("null")).isEqualTo("CLAIMED 3 3");
    loseLease();
    assertThat(claim(1)).isEqualTo("SUSPECT 2 2");
    assertThat(claim(2)).isEqualTo("CLAIMED 4 2");
    observe(4, "FAILED");
    assertThat(claim(0)).isEqualTo("CLAIMED 5 1");
    loseLease();
    // The process is alive after all.
    observe(5, "COMPLETED");
    assertThat(claim(0)).isEqualTo("CLAIMED 6 0");
    loseLease();
    db.execute("select escapement.redrive(id, attempt) from escapement.task");
    assertThat(claim(0)).isEqualTo("SUSPECT 1 4");
  }

  @Test
  void aQueryDoesNotClearTheCallThatLostItsLease() {
    submit("QUERYABLE", "'1 ms', '0 s'");
    claim(0);
    loseLease();
    assertThat(claim(0)).isEqualTo("SUSPECT 1 1");
    claim(1);
    observe(2, "QUERY_NOT_FOUND");
    assertThat(claim(0)).isEqualTo("SUSPECT 1 1");
  }

  @Test
  void anOpaqueCallCanAffordNoLostLease() {
    submit("OPAQUE", "'1 ms'");
    claim(0);
    loseLease();
    db.execute("select escapement.resolve(id, 'RETRY') from escapement.task");
    assertThat(claim(0)).isEqualTo("SUSPECT 1 0");
  }

  private void submit(String contract, String times) {
    db.execute(
        """
        select escapement.define_channel('c', '%s', %s);
        select escapement.define_kind('k', p_channels => '{c}', p_max_attempts => 5,
          p_lease => '5 minutes', p_backoff_base => '0 s')
        """
            .formatted(contract, times));
    db.submit(db.ingest(), Requests.request("1").kind("k").build());
  }

  private String claim(Object maxLost) {
    return db.column(
            """
            select concat_ws(' ', answer, attempt, (leased).tries_left, (refused).lost_leases, (refused).spare_tries)
            from claim_tasks(gen_random_uuid()::text, array(select id from escapement.task), %s)
            """
                .formatted(maxLost))
        .getFirst();
  }

  private void observe(int attempt, String seen) {
    db.execute(
        "select escapement.observe(array(select id from escapement.task), '{%d}', '{%s}')"
            .formatted(attempt, seen));
  }

  private void loseLease() {
    db.expireLeases();
    db.execute("select escapement.reclaim('default', array(select generate_series(0, 255)), 1)");
  }
}
