package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.admission.Decision;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What operators define, change and misspell. */
class DefinitionsPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final TestOperator operator = db.operator();

  @Test
  void whatIsNotNamedStaysAsItIs() {
    run("define_channel('post', 'IDEMPOTENT', p_timeout => '2 s', p_key_retention => '1 day')");
    run("define_kind('close', p_queue => 'bookings', p_channels => '{post}', p_max_attempts => 9)");
    run("define_kind('close', p_lease => '20 s')");
    run("define_channel('post', p_timeout => '3 s')");
    assertThat(db.column("select k::text from escapement.kind k where name = 'close'"))
        .containsExactly(
            "(close,bookings,FIXED,{post},9,00:00:20,00:10:00,00:00:01,00:05:00,0.2,QUARANTINED,f,,,,,,,f)");
    run("define_kind('plain')");
    assertThat(db.column("select k::text from escapement.kind k where name = 'plain'"))
        .containsExactly(
            "(plain,default,FIXED,{local},20,00:00:30,00:10:00,00:00:01,00:05:00,0.2,QUARANTINED,f,,,,,,,f)");
    assertThat(db.column("select c::text from escapement.channel c where name = 'post'"))
        .containsExactly("(post,IDEMPOTENT,00:00:03,,\"1 day\",f)");
    run("set_tenant('acme', 7)");
    run("set_tenant('acme', p_weight => 3)");
    assertThat(
            db.column(
                "select max_tasks || ' ' || max_bytes || ' ' || weight"
                    + " from escapement.budgets where tenant = 'acme'"))
        .containsExactly("7 4294967296 3");
  }

  @Test
  void aRetiredKindTakesNoNewRequestsAndItsTasksGoOn() {
    run("define_kind('old')");
    db.submit(db.ingest(), request("1").kind("old").build());
    assertThat(operator.run("select escapement.retire_kind('old')")).containsExactly("RETIRED");
    assertThat(db.submit(db.ingest(), request("2").kind("old").build()))
        .containsExactly(Decision.INVALID);
    assertThat(db.submit(db.ingest(), request("1").kind("old").build()))
        .as("a known request")
        .containsExactly(Decision.REPLAY);
    assertThat(db.number("select tasks from escapement.backlog")).isEqualTo(1);
    run("define_kind('old')");
    assertThat(db.submit(db.ingest(), request("2").kind("old").build()))
        .containsExactly(Decision.ACCEPTED);
  }

  @Test
  void theLimitsOfTenantsThatNobodyConfiguredAlsoHoldForKnownOnes() {
    db.submit(db.ingest(), request("1").tenant("known").build());
    run("set_tenant('configured')");
    run("set_limits(p_tenant_tasks => 1)");
    assertThat(db.submit(db.ingest(), request("2").tenant("known").build()))
        .containsExactly(Decision.TENANT_FULL);
    run("set_limits(p_tenant_tasks => 0)");
    assertThat(db.submit(db.ingest(), request("3").tenant("known").build()))
        .containsExactly(Decision.INVALID);
    assertThat(db.submit(db.ingest(), request("4").tenant("configured").build()))
        .containsExactly(Decision.ACCEPTED);
  }

  @Test
  void aChannelIsRetiredWhenNoKindUsesIt() {
    run("define_channel('post', 'OPAQUE', p_timeout => '1 s')");
    run("define_kind('letter', p_channels => '{post}')");
    assertThatThrownBy(() -> run("retire_channel('post')")).hasMessageContaining("kind letter");
    run("retire_kind('letter')");
    run("retire_channel('post')");
    assertThatThrownBy(() -> run("define_kind('letter')")).hasMessageContaining("is retired");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          pause('kind', 'wrok')                          | there is no kind wrok
          pause('tenant', 'nobody')                      | there is no tenant nobody
          pause('lane', 'work')                          | the scope is queue, kind
          resume('queue', 'reprots')                     | there is no queue reprots
          redrive_all('wrok', null, null, 10)            | there is no kind wrok
          resolve_all('DONE', null, 'pots', null, 10)    | there is no channel pots
          redrive_all(null, null, 'DOEN', 10)            | there is no outcome DOEN
          define_kind('k', p_lease => '1 ms')            | kind k: the lease must be from 100 millis
          define_kind('k', p_queue => 'A b')             | kind k: the queue's name must have 1 to
          define_kind('k', p_timeout => '1 s')           | at least as long as the lease
          define_kind('k', p_backoff_cap => '1 ms')      | at least as long as the base
          define_channel('c')                            | channel c: a new channel needs a contract
          define_channel('c', 'OPAQUE')                  | channel c: a timeout is required
          set_tenant('t', p_weight => 0)                 | tenant t: the weight must be from 1 to
          set_limits(-1)                                 | limits: the number of tasks must be 0
          set_limits(p_action_retention => '1 day')      | as long as the replay window
          set_preference('t', 's', 'local', 'a', null)   | a tenant, a subject and on or off
          """)
  void refusalsAreSentences(String call, String sentence) {
    assertThatThrownBy(() -> run(call))
        .hasMessageContaining(sentence)
        .message()
        .doesNotContain("violates", "CHECK (");
  }

  /** Every check of a definition has a sentence. */
  @Test
  void noConstraintIsWithoutItsSentence() {
    assertThat(
            db.column(
                """
                select conrelid::regclass || ' ' || conname from pg_constraint
                where contype = 'c' and obj_description(oid, 'pg_constraint') is null
                  and conrelid in ('escapement.kind'::regclass, 'escapement.channel'::regclass,
                    'escapement.preference'::regclass)"""))
        .containsExactlyInAnyOrder("escapement.channel channel_name_check");
  }

  private void run(String call) {
    operator.run("select escapement." + call);
  }
}
