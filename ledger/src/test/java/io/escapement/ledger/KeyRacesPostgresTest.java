package io.escapement.ledger;

import static io.escapement.ledger.KeyedLedger.complete;
import static io.escapement.ledger.KeyedLedger.ordered;
import static io.escapement.ledger.KeyedLedger.submit;
import static io.escapement.ledger.KeyedLedger.task;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions that overlap on one key. One thread runs both sessions, so neither may wait. */
class KeyRacesPostgresTest {
  @RegisterExtension private static final KeyedLedger KEYS = new KeyedLedger();

  /** What advance_keys() says in its first row: whether there is more, and something put back. */
  private static final String ADVANCE =
      "select (more, due_at is not null) from advance_keys(%d) where task_id is null";

  /** A restored ledger has smaller transaction ids than its cursor. */
  @Test
  void theCursorOfAnEarlierServerHidesNoKeyEvent() {
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.start();
    KEYS.run("update key_cursor set first_xact = first_xact + 1000000, open = '{}', idle = true");
    KEYS.run(complete("a"));
    assertThat(KEYS.advance()).as("negative control").isEmpty();

    KEYS.run("update key_cursor set server_start = server_start - interval '1 day'");

    assertThat(KEYS.advance()).containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"'other', 1", "'default', 1, '{work}'"})
  void aWorkersOpenTransactionHoldsNoKeyThatItCannotRun(String filter) {
    KEYS.run("select define_kind('elsewhere', 'other')");
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.start();
    KEYS.run(complete("a"));
    KEYS.elsewhere("begin; select worker_fetch('w', " + filter + ")");

    assertThat(KEYS.start()).containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"commit", "rollback"})
  void aDispatcherGetsTheSuccessorOfAMarkedHeadOnlyIfTheWorkersFetchRollsBack(String end) {
    String fetch = " from worker_fetch('w', 'default', 5)";
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"));
    KEYS.run("select worker_finish(token)" + fetch);
    assertThat(KEYS.elsewhere("begin; select event_id" + fetch)).containsExactly("b");
    assertThat(KEYS.start()).isEmpty();
    KEYS.elsewhere(end);
    KEYS.run("select internal_sweep_marks(now())");

    assertThat(KEYS.start()).isEqualTo(end.equals("commit") ? List.of() : List.of("b"));
  }

  @Test
  void aKeyEventIsFoundHoweverLateItIsCommitted() {
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.start();
    KEYS.elsewhere("begin;" + complete("a"));
    KEYS.admit(ordered("x").subject("j"), ordered("y").subject("j"));
    KEYS.advance();
    KEYS.advance();
    KEYS.elsewhere("commit");

    assertThat(KEYS.advance()).containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTaskThatIsAdmittedWhileTheHeadEndsRunsInBothCommitOrders(boolean admissionCommitsLast) {
    assertThat(admitWhileTheHeadEnds(admissionCommitsLast)).containsExactly("b");
  }

  /** The control: without the key event of the one that commits last, the key stands still. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | append_to_keys   | select unnest(v_keys) except | select unnest(v_keys[:0]) except
          false | track_keyed_task | new.state >= 'QUARANTINED'   | false
          """)
  void bothKeyEventsAreNeeded(
      boolean admissionCommitsLast, String function, String from, String to) {
    String original = KEYS.change(function, from, to);
    try {
      assertThat(admitWhileTheHeadEnds(admissionCommitsLast)).isEmpty();
      assertThat(KEYS.audit()).singleElement().asString().contains("I15", "has no head");
    } finally {
      KEYS.run(original + "; select cancel('/test', 'b')");
    }
  }

  private static List<String> admitWhileTheHeadEnds(boolean admissionCommitsLast) {
    KEYS.admit(ordered("a"));
    KEYS.start();
    String admission = submit("ordered", "b");
    KEYS.elsewhere("begin; " + (admissionCommitsLast ? admission : complete("a")));
    KEYS.run(admissionCommitsLast ? complete("a") : admission);
    assertThat(KEYS.advance()).isEmpty();
    KEYS.elsewhere("commit");
    return KEYS.drain();
  }

  @Test
  void aSecondCallerNeitherMakesASecondHeadNorLosesItsKeyEvent() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"), ordered("d"));
    KEYS.run("select cancel('/test', 'a')");
    KEYS.elsewhere("begin; select advance_keys(10)");
    KEYS.run("select cancel('/test', 'd')");
    KEYS.admit(ordered("e"));
    assertThat(KEYS.advance()).isEmpty();
    KEYS.elsewhere("rollback");
    assertThat(KEYS.drain()).containsExactly("b", "c", "e");
  }

  @ParameterizedTest
  @ValueSource(strings = {"commit", "rollback"})
  void aSuccessorThatIsBeingCancelledKeepsItsKeyEvent(String end) {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"));
    KEYS.run("select cancel('/test', 'a')");
    KEYS.elsewhere("begin; select cancel('/test', 'b')");
    assertThat(KEYS.advance()).isEmpty();
    KEYS.elsewhere(end);
    assertThat(KEYS.advance()).containsExactly(end.equals("commit") ? "c" : "b");
  }

  @Test
  void aLockedSuccessorHoldsUpNoOtherKey() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c").subject("j"), ordered("d").subject("j"));
    KEYS.run("select cancel('/test', 'a'); select cancel('/test', 'c')");
    KEYS.elsewhere("begin; select from task where id = " + task("b") + " for update");
    assertThat(KEYS.run(ADVANCE.formatted(1))).containsExactly("(f,t)");
    assertThat(KEYS.run(ADVANCE.formatted(1))).containsExactly("(t,f)");
    assertThat(KEYS.start()).containsExactly("d");
  }

  @Test
  void aRequestForAKeyWhoseLastHeadIsLockedWaitsForAdvanceKeys() {
    KEYS.admit(ordered("a"));
    KEYS.drain();
    KEYS.elsewhere("begin; select from keyed_task for update");
    KEYS.admit(ordered("b"));
    KEYS.elsewhere("rollback");
    assertThat(KEYS.advance()).containsExactly("b");
  }

  @Test
  void aRepeatableReadThatMissesAnAdmissionFailsInsteadOfMakingASecondHead() {
    KEYS.admit(ordered("known tenant").subject("j"));
    KEYS.elsewhere("begin isolation level repeatable read; select from task");
    KEYS.admit(ordered("a"));
    assertThatThrownBy(() -> KEYS.elsewhere(submit("ordered", "b")))
        .hasMessageContaining("could not serialize");
  }

  @Test
  void aRepeatableReadThatMissesTheEndOfTheHeadLosesNothing() {
    KEYS.admit(ordered("a"));
    KEYS.elsewhere("begin isolation level repeatable read; select from task");
    KEYS.drain();
    KEYS.elsewhere(submit("ordered", "b") + "; commit");
    assertThat(KEYS.drain()).containsExactly("b");
  }

  @Test
  void aRepeatableReadCantRedriveAsAFollowerWhatHasBecomeTheHead() {
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.run("select quarantine(" + task("b") + ")");
    KEYS.elsewhere("begin isolation level repeatable read; select from task");
    KEYS.drain();
    assertThatThrownBy(() -> KEYS.elsewhere("select redrive(" + task("b") + ", 0)"))
        .hasMessageContaining("could not serialize");
  }
}
