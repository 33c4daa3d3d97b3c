package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The answers to an application's cancel and reschedule are true. */
class RequestCommandsPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @AfterEach
  void audit() {
    assertThat(sql.run("select detail from audit() union all select detail from audit(0, 100000)"))
        .isEmpty();
  }

  @BeforeEach
  void define() {
    sql.run(
        """
        select define_kind('note', p_routing => 'PREFERENCE');
        select set_preference(t, s, 'local', null, true)
        from unnest('{acme,other}'::text[]) t, unnest('{anna,ben,eve}'::text[]) s""");
  }

  @ParameterizedTest
  @ValueSource(strings = {"work", "note"})
  void anUndecidedReplayDoesNotHideTheTask(String kind) {
    String enqueue = "select enqueue('/s', '1', '" + kind + "', 'x', 'acme', p_subject => 'anna');";
    sql.run(enqueue + "select decide_enqueued(null, false, 10)");
    assertThat(
            sql.run(enqueue + "select result from reschedule_request('/s', '1', now() + '1 day')"))
        .containsExactly("RESCHEDULED");
    assertThat(sql.run("select due_at > now() from task")).containsExactly("t");
    assertThat(sql.run(enqueue + "select result from cancel('/s', '1')"))
        .containsExactly("CANCELLED_UNSTARTED");
    sql.run("select decide_enqueued(null, false, 10)");
    assertThat(sql.run("select state from requests")).containsExactly("CANCELLED");
  }

  @Test
  void aNotificationIsFoundBySourceAndIdForAllRecipients() {
    sql.run("select submit('/s', '1', 'acme', 'note', 'x', 'anna')");
    db.submit(
        db.ingest(), Requests.request("1").namespace("/s").kind("note").subject("ben").build());
    sql.run("select enqueue('/s', '1', 'note', 'x', 'acme', p_subject => 'eve')");
    assertThat(sql.run("select result from cancel('/other', '1')")).containsExactly("NOT_FOUND");
    assertThat(sql.run("select result from cancel('/s', '1')"))
        .hasSize(3)
        .containsOnly("CANCELLED_UNSTARTED");
    assertThat(sql.run("select event from history('/s', '1')"))
        .containsSequence("CANCELLED", "CANCELLED");
    assertThat(sql.run("select event from history('escapement:acme/ben', '1')"))
        .containsExactly("ACCEPTED", "CANCEL", "CANCELLED");
  }

  @Test
  void eachTenantsTopicHasItsOwnCommandIdsAndReachesOnlyItsRequests() {
    sql.run(
        "select submit('/s', '1', 'acme', 'work', 'x'), submit('/s', '1', 'other', 'note', 'x', 'anna')");
    assertThat(cancelOnTopicOf("stranger")).isEqualTo("executed {NOT_FOUND}");
    assertThat(cancelOnTopicOf("acme")).isEqualTo("executed {CANCELLED_UNSTARTED}");
    assertThat(cancelOnTopicOf("acme")).isEqualTo("replay {CANCELLED_UNSTARTED}");
    assertThat(sql.run("select tenant from task where state = 'SCHEDULED'"))
        .containsExactly("other");
  }

  @Test
  void aCommandWhoseResultsWouldNotFitIntoAReceiptIsRefused() {
    sql.run(
        """
        select set_preference('acme', n::text, 'local', null, true),
               enqueue('/s', '1', 'note', 'x', 'acme', p_subject => n::text)
        from generate_series(1, 501) n;
        select decide_enqueued(null, false, 256) from generate_series(1, 2)""");
    assertThat(cancelOnTopicOf("acme")).startsWith("invalid").contains("more than 500 tasks");
  }

  private String cancelOnTopicOf(String tenant) {
    return sql.run(
            """
        select concat_ws(' ', decision, results, reason)
        from command('t', gen_random_uuid(), 0, null, 1, 0, null, null, '/s', 'c',
          'escapement.cancel', '{"event_id":"1"}', '', '', now(), null, '%s')"""
                .formatted(tenant))
        .getFirst();
  }
}
