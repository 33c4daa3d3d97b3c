package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.CommandAnswer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Commands whose targets an open transaction has locked. */
class CommandLocksPostgresTest extends LedgerCommandFixture {

  @Test
  void aLockDelaysOnlyTheCommandsForItsTarget() {
    long task = submit("a", "work");
    String schedule = json("{'source':'/s','name':'n'}");
    try (OwnerSession open = new OwnerSession(db)) {
      open.run("select define_schedule('/s', 'n', 'work', p_every => '1 day')");
      open.run(
          """
          begin; select pause_schedule('/s', 'n'), reschedule_task('/test', 'a', 'work', now()),
            declare_kind('/s', 'new', 'default')""");
      command("1", "resume_schedule", schedule);
      command("2", "quarantine", json("{'task':%d}".formatted(task)));
      command("3", "define_kind", json("{'name':'new'}"));
      command("4", "pause", json("{'scope':'kind','name':'new'}"));
      execute("5", "set_dispatch_limit", json("{'scope':'kind','name':'work','rate':5}"));
      assertThat(receipts()).hasSize(1);
      open.run("commit");

      command("6", "delete_schedule", schedule);
      assertThat(open.run("select answer from claim_tasks('w', '{%d}')".formatted(task)))
          .containsExactly("NOT_DUE");
      assertThat(open.run("select run_stored_command() from generate_series(1, 9)"))
          .hasSize(5)
          .containsOnly("executed");
      assertThat(open.run("select result from actions where source = '/ops' order by id"))
          .containsExactly("CREATED", "RESUMED", "QUARANTINED", "DEFINED", "PAUSED", "DELETED");
    }
  }

  @Test
  void onlyAnOperatorStoresAndRunsTheCommandsOfOperators() throws SQLException {
    String login = "ingest_" + topicId.toString().substring(0, 8);
    String data = json("{'task':%d}".formatted(submit("a", "work")));
    db.execute("create role " + login + " login in role escapement_ingest");
    try (OwnerSession open = new OwnerSession(db)) {
      open.run("begin; select from task for update");
      command("1", "quarantine", data);
      open.run("rollback");
    }
    String second =
        """
        select decision from escapement.command('commands', '%s', 3, 1, 2, 1, null, null, '/ops', '2',
          'quarantine', '%s', '', '', now(), null, null, true)"""
            .formatted(topicId, data);

    assertThat(LoginSession.as(db, login, second)).containsExactly("invalid");
    assertThat(LoginSession.as(db, login, "select escapement.run_stored_command()")).isEmpty();
  }

  @Test
  void aPauseOvertakesAStoredLimitAndItsEndDoesNot() {
    String work = json("{'scope':'kind','name':'work'}");
    db.execute("select escapement.set_dispatch_limit('kind', 'work', 100)");
    try (OwnerSession open = new OwnerSession(db)) {
      open.run("begin; select from dispatch_limit for update");
      command("1", "set_dispatch_limit", json("{'scope':'kind','name':'work','concurrency':1}"));
      execute("2", "pause", work);

      assertThat(command("3", "resume", work)).isInstanceOf(CommandAnswer.Passed.class);
    }
  }

  /** The requests behind it on the topic would wait too. */
  @Test
  void aCommandOfAnApplicationWaitsForALockOnlyForAMoment() throws SQLException {
    long task = submit("a", "work");
    LedgerConfig patient =
        new LedgerConfig(
            db.config().url(),
            db.config().user(),
            db.config().password(),
            1,
            Duration.ofSeconds(10),
            Duration.ofSeconds(3),
            Duration.ofMinutes(1));
    try (TestOperator own = new TestOperator(patient);
        Connection holder = db.connection();
        Statement s = holder.createStatement()) {
      holder.setAutoCommit(false);
      s.execute("select from escapement.task where id = " + task + " for update");
      assertThat(own.command(from("/test", "c", "escapement.cancel", json("{'event_id':'a'}"))))
          .isInstanceOf(CommandAnswer.Passed.class);
      assertThat(db.column("select target from escapement.stored_command")).containsExactly("a");
    }
  }

  @Test
  void whatWasBusyIsNamedInTheReceipt() throws SQLException {
    long task = submit("a", "work");
    operator.quarantine(task, "test");
    try (Connection holder = db.connection();
        Statement s = holder.createStatement()) {
      holder.setAutoCommit(false);
      s.execute("select from escapement.task where id = " + task + " for update");
      assertThat(plain(execute("1", "redrive_all", json("{'limit':5}"))))
          .startsWith(task + "/0=BUSY");
      holder.rollback();
    }
  }

  @Test
  void aCommandForManyTasksDoesNotOvertakeAStoredOne() {
    define("mail", "letter");
    long parked = parked("a");
    long waiting = submit("b", "work");
    try (OwnerSession open = new OwnerSession(db)) {
      open.run("begin; select from task for update");
      command("1", "resolve", json("{'task':%d,'resolution':'DONE'}".formatted(parked)));
      command("2", "quarantine", json("{'task':%d}".formatted(waiting)));
      open.run("rollback");
    }

    assertThat(plain(execute("3", "resolve_all", json("{'resolution':'RETRY','limit':5}"))))
        .hasSize(2)
        .startsWith(parked + " RETRY=BUSY");
    assertThat(plain(execute("4", "redrive_all", json("{'limit':5}"))))
        .hasSize(2)
        .startsWith(waiting + "/0=BUSY");
  }
}
