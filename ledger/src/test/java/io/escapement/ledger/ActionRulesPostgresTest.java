package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What cancelling, quarantining and redriving write, apart from times. */
class ActionRulesPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final OwnerSession sql = new OwnerSession(db);

  private static final String CLAIM = "select claim('w', null, array[id]) from task;";
  private static final String TIMEOUT =
      CLAIM + "select observe(array[id], '{1}', '{TIMEOUT}') from task;";
  private static final String QUARANTINE = "select quarantine(id, 'why') from task;";
  private static final String CANCEL = "select cancel_one(id, 'why') from task;";
  private static final String REDRIVE = "select redrive(id, attempt, 'why') from task;";

  /** No rule fits this observation. */
  private static final String FAULT = "select transition_each(array[id], '{ODD}') from task;";

  private static final String WRITTEN =
      """
      select concat_ws(' ', state, attempt, 'tries=' || tries_left, case when due_at is not null then 'due' end,
        case when uncertain then 'uncertain' end, case when cancel_requested then 'cancel' end) from task
      union all
      select concat_ws(' ', 'attempt', number, worker, action, outcome, case when due_at is not null then 'due' end,
        left(detail, 8)) from attempt where message_id is null
      union all
      select concat_ws(' ', 'delta', tenant, state, tasks, bytes, cardinality(task_ids)) from release_slip
      union all
      select case f[1] when 'D' then 'hint' else concat_ws(' ', f[2], f[9], f[10], left(f[11], 8), f[12], f[13]) end
      from outbox, string_to_table(events, chr(10)) line, string_to_array(line, chr(9), '\\N') f""";

  @AfterEach
  void close() {
    sql.close();
  }

  @Test
  void aCancellationWritesAnAttemptOnlyWithAnOutcome() {
    assertWrites(
        "TRANSACTIONAL",
        "",
        CANCEL,
        "CANCELLED 0 tries=3 cancel; delta acme CANCELLED 1 1 1; cancelled 0 why f");
    assertWrites(
        "TRANSACTIONAL",
        "",
        "select cancel_locked(array[id], '{why}', 'REPLACED', false) from task",
        "CANCELLED 1 tries=3 cancel; attempt 1 NONE REPLACED why; delta acme CANCELLED 0 0 1;"
            + " delta CANCELLED 1 0; cancelled 1 why f");
    assertWrites(
        "TRANSACTIONAL",
        CANCEL,
        "select cancel_locked(array[id], '{again}', 'MISSED') from task",
        "CANCELLED 0 tries=3 cancel");
  }

  @Test
  void aCancellationParksAnUncertainTaskUnlessAQueryIsDue() {
    String parked = "UNKNOWN 1 tries=2 uncertain cancel; parked 1 why f";
    assertWrites("IDEMPOTENT", TIMEOUT, CANCEL, parked);
    assertWrites("QUERYABLE", TIMEOUT + QUARANTINE, CANCEL, parked);
    assertWrites("QUERYABLE", TIMEOUT, CANCEL, "UNKNOWN 1 tries=2 due uncertain cancel");
    assertWrites("OPAQUE", TIMEOUT, CANCEL, "UNKNOWN 1 tries=2 uncertain cancel");
  }

  @Test
  void anOperatorsQuarantineWritesNoAttempt() {
    assertWrites("TRANSACTIONAL", "", QUARANTINE, "QUARANTINED 0 tries=3; quarantined 0 why f");
    assertWrites(
        "IDEMPOTENT", TIMEOUT, QUARANTINE, "QUARANTINED 1 tries=2 uncertain; quarantined 1 why f");
  }

  @Test
  void aFaultyTaskIsQuarantinedWithAnAttempt() {
    assertWrites(
        "TRANSACTIONAL",
        "",
        FAULT,
        "QUARANTINED 1 tries=3; attempt 1 NONE ODD due can't be; quarantined 0 ODD can't be f");
    assertWrites(
        "OPAQUE",
        CLAIM + "update task set channel = 'lost';",
        FAULT.replace("ODD", "LEASE_EXPIRED"),
        "QUARANTINED 1 tries=2 uncertain; attempt 1 w SEND LEASE_EXPIRED due can't be;"
            + " quarantined 1 LEASE_EXPIRED can't be f");
  }

  @Test
  void aTaskWithoutDefinitionsCanBeCancelled() {
    assertWrites(
        "TRANSACTIONAL",
        "update task set kind = 'lost', channel = 'lost';" + FAULT.replace("ODD", "TTL_EXPIRED"),
        CANCEL,
        "CANCELLED 1 tries=3 cancel; delta acme CANCELLED 1 1 1; cancelled 1 why f");
  }

  @Test
  void aRedrivePublishesItselfAndWhatFollows() {
    String redriven = "; attempt 2 NONE REDRIVEN why; redriven 2 REDRIVEN why f; ";
    String parked = redriven + "parked 2 REDRIVEN why f";
    assertWrites(
        "TRANSACTIONAL",
        CLAIM + FAULT,
        REDRIVE,
        "SCHEDULED 2 tries=3 due%shint".formatted(redriven));
    assertWrites(
        "IDEMPOTENT",
        TIMEOUT + QUARANTINE,
        REDRIVE,
        "UNKNOWN 2 tries=3 due uncertain" + redriven + "hint");
    assertWrites("OPAQUE", CLAIM + FAULT, REDRIVE, "UNKNOWN 2 tries=3 uncertain" + parked);
    assertWrites(
        "IDEMPOTENT",
        CLAIM + CANCEL + FAULT,
        REDRIVE,
        "UNKNOWN 2 tries=3 uncertain cancel" + parked);
    assertWrites(
        "QUERYABLE",
        TIMEOUT + CANCEL + QUARANTINE,
        REDRIVE,
        "UNKNOWN 2 tries=3 due uncertain cancel" + redriven + "hint");
  }

  private void assertWrites(String contract, String before, String action, String written) {
    sql.run(
        """
        begin;
        select define_channel('c', c, case when c <> 'TRANSACTIONAL' then interval '1 s' end,
          case when c = 'QUERYABLE' then interval '1 s' end) from (values ('%s')) v(c);
        select define_kind('k', p_channels => '{c}', p_max_attempts => 3);
        select submit('/test', 'a', 'acme', 'k', 'x');
        %s
        update attempt set message_id = 'before'; delete from release_slip; delete from outbox;
        %s"""
            .formatted(contract, before, action));
    assertThat(String.join("; ", sql.run(WRITTEN))).isEqualTo(written);
    sql.run("rollback");
  }
}
