package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which ended leases the ledger calls a timeout, and which setting it names. */
class TimeoutsPostgresTest {
  private static final String EXCEEDED = "exceeded the kind's timeout of 10m; raise it ";
  private static final String DECLARE =
      "select escapement.declare_kind('/shop', '%s', 'default', p_lease => '10 min')";

  @RegisterExtension private final TestLedger db = TestLedger.reused();

  @Test
  void everyViewOfAnAttemptThatWasRenewedUntilItsTimeoutSaysSo() {
    db.execute(DECLARE.formatted("export"));
    heartbeat(runFor("export", "10 min"));
    endLease();

    String note = EXCEEDED + "with the kind's timeout option in the code of /shop";
    assertThat(details()).containsExactly("LEASE_EXPIRED " + note);
    for (String query :
        List.of(
            "cause from escapement.failures()",
            "detail from escapement.history('/shop', '1') where event = 'LEASE_EXPIRED'",
            "failure from escapement.find_task('/shop', '1', 'export')",
            "failure from escapement.task_result('/shop', '1', 'export')")) {
      assertThat(db.column("select " + query)).as(query).containsExactly(note);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          export              | null                                         | with @TaskKind(timeout)
          export              | define_kind('export', p_max_attempts => 3)   | with @TaskKind(timeout)
          export              | define_kind('export', p_timeout => '10 min') | with escapement.define_kind('export', p_timeout => …)
          work                | define_kind('work', p_timeout => '10 min')   | with escapement.define_kind('work', p_timeout => …)
          shop.listener-retry | null                                         | with escapement.define_kind('shop.listener-retry', p_timeout => …)
          """)
  void theAdviceNamesWhatHasSetTheTimeout(String kind, String change, String advice) {
    db.execute(DECLARE.formatted(kind));
    db.execute(
        """
        set local search_path = escapement;
        select %s, report_process(gen_random_uuid(), 'dispatcher', 'web1', 1, '1.0', 'RUNNING', 0,
          '{default}', '{%s}', '{local}', '{}', '{}', '{}', '{}')"""
            .formatted(change, kind));
    heartbeat(runFor(kind, "10 min"));
    endLease();

    assertThat(details()).containsExactly("LEASE_EXPIRED " + EXCEEDED + advice);
  }

  @Test
  void aProcessThatDiesIsNoTimeoutEvenIfItsLeaseEndsWithTheTimeout() {
    db.execute(DECLARE.formatted("export"));
    heartbeat(runFor("export", "5 min"));
    db.execute("update escapement.task set claimed_at = claimed_at - interval '6 min'");
    endLease();

    assertThat(details()).containsExactly("LEASE_EXPIRED");
  }

  @Test
  void neitherALaterAttemptNorOneWhoseTimeoutWasRaisedIsATimeout() {
    db.execute(DECLARE.formatted("export"));
    heartbeat(runFor("export", "10 min"));
    endLease();
    fetch();
    endLease();
    db.execute("update escapement.task set tries_left = 10");
    fetch();
    String token = age("10 min");
    heartbeat(token);
    db.execute("select escapement.define_kind('export', p_timeout => '1 hour')");
    heartbeat(token);
    endLease();

    assertThat(details()).hasSize(3).endsWith("LEASE_EXPIRED", "LEASE_EXPIRED");
  }

  @ParameterizedTest
  @CsvSource({
    "the handler has exceeded its timeout of 600 s, exceeded the kind's timeout of 10m",
    "the provider's timeout, the provider's timeout"
  })
  void aLibraryThatReportsTheTimeoutItselfGetsTheSameWords(String reported, String stored) {
    db.execute(DECLARE.formatted("export"));
    String token = runFor("export", "10 min");
    heartbeat(token);
    db.execute("select escapement.worker_fail('%s', $$%s\nat line 3$$)".formatted(token, reported));

    assertThat(details())
        .singleElement()
        .asString()
        .startsWith("FAILED " + stored)
        .endsWith("\nat line 3");
  }

  @Test
  void theTimeoutOfADeclaredChannelIsAPropertyUntilAnOperatorSetsIt() {
    String note = "select escapement.channel_timeout_note('pay')";
    db.execute("select escapement.internal_declare_channel('/shop', 'pay', 'OPAQUE', '10 s')");
    assertThat(db.column(note).getFirst())
        .endsWith("of 10s; raise it with escapement.channels.pay.timeout or @OnSend(timeout)");

    db.execute("select escapement.define_channel('pay', p_timeout => '5 s')");
    assertThat(db.column(note).getFirst()).contains("of 5s", "define_channel('pay', p_timeout");
  }

  @ParameterizedTest
  @CsvSource({"1.5 s, 1500ms", "90 s, 90s", "120 s, 2m", "1 day, 24h"})
  void aTimeIsWrittenAsInTheSettings(String time, String written) {
    assertThat(db.column("select escapement.setting_time('" + time + "')"))
        .containsExactly(written);
  }

  /** Returns the token of a new task, which seems to have run for so long. */
  private String runFor(String kind, String time) {
    db.execute("select escapement.submit('/shop', '1', 'acme', '" + kind + "', 'x')");
    fetch();
    return age(time);
  }

  private void fetch() {
    assertThat(db.column("select token from escapement.worker_fetch('1@py', 'default')"))
        .hasSize(1);
  }

  private String age(String time) {
    return db.column(
            """
            update escapement.task
            set claimed_at = claimed_at - interval '%s', lease_until = now() + interval '5 min'
            returning concat_ws(':', 'escapement', id, attempt, escapement.to_micros(claimed_at))"""
                .formatted(time))
        .getFirst();
  }

  private void heartbeat(String token) {
    assertThat(db.column("select state from escapement.worker_heartbeat('" + token + "')"))
        .containsExactly("RUNNING");
  }

  private void endLease() {
    db.expireLeases();
    db.execute("select escapement.internal_reclaim('default', null, null, 9, 'epoch', 'epoch')");
  }

  private List<String> details() {
    return db.column(
        "select concat_ws(' ', outcome, detail) from escapement.attempt order by number");
  }
}
