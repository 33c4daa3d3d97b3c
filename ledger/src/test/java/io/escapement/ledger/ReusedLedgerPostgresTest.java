package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.admission.Decision;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class ReusedLedgerPostgresTest {
  private final ReusedDatabase database = new ReusedDatabase();
  private final TestLedger db = new ReusedLedger(database);

  @AfterEach
  void drop() {
    database.drop();
  }

  @Test
  void theNextTestFindsTheRowsAndIdsOfANewLedger() {
    Map<String, List<String>> fresh = LedgerImage.of(db);
    Set<Long> ids = new HashSet<>();
    for (int turn = 0; turn < 2; turn++) {
      db.submit(db.ingest(), request("a").build());
      db.execute("select escapement.define_kind('other'); delete from escapement.ended");
      ids.add(db.number("select id from escapement.task"));

      // On a busy machine, a session that opens can hold its locks for longer than reset waits.
      await().until(database::reset);
      assertThat(LedgerImage.of(db)).isEqualTo(fresh);
    }
    assertThat(ids).hasSize(1);
  }

  @Test
  void closingOneLedgerLeavesTheOthersOpen() {
    Ledger other = db.ingest();
    db.ingest().close();
    assertThat(other.kinds()).hasSize(1);
  }

  @Test
  void aTemporaryTableThatIsGoneIsNoChange() {
    db.execute("create temporary table written (n int primary key)");

    await().until(database::reset);
  }

  @Test
  void whatATestAddsIsDropped() {
    db.execute(
        """
        create schema shop;
        create table shop.sale (id serial primary key, task bigint references escapement.task);
        grant insert on shop.sale to escapement_dispatcher;
        create function public.fail() returns trigger language plpgsql as 'begin raise ''no''; end';
        create trigger fail before insert on escapement.task for each row execute function public.fail();
        alter table escapement.intent add check (false)""");

    await().until(database::reset);

    assertThat(db.column("select concat(to_regnamespace('shop'), to_regproc('fail'))"))
        .containsExactly("");
    assertThat(db.submit(db.ingest(), request("a").build())).containsExactly(Decision.ACCEPTED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "grant select on escapement.task to public",
        "drop index escapement.task_lane",
        "alter function escapement.fold cost 7",
        "alter table escapement.task disable trigger user",
        "alter table escapement.task add column mine int",
        "create type public.mine as (n int)",
        "create temporary table kept ()",
        "analyze escapement.rule",
        "begin; lock escapement.task",
        "alter database %s set work_mem = '5MB'",
        "revoke temporary on database %s from public"
      })
  void whatCannotBeUndoneIsNoticed(String change) {
    try (OwnerSession sql = new OwnerSession(db)) {
      sql.run(change.formatted(db.column("select current_database()").getFirst()));

      assertThat(database.reset()).isFalse();
    }
  }

  /** On the shared server, a new slot would wait for other tests' transactions. */
  @Test
  void earlierStatisticsAreIgnoredAndASlotIsNoticed() throws Exception {
    try (EmbeddedDatabase server = MigratedServer.start(Map.of("autovacuum", "off"));
        TestLedger own = TestLedger.createOn(server);
        OwnerSession sql = new OwnerSession(own)) {
      sql.run("analyze escapement.rule");
      sql.run(TestLedger.script("reuse.sql"));
      assertThat(sql.run("select 1 where reuse.is_intact()")).hasSize(1);
      sql.run("select pg_create_logical_replication_slot('left_behind', 'pgoutput')");
      assertThat(sql.run("select 1 where reuse.is_intact()")).isEmpty();
    }
  }

  @Test
  void itsReadsCannotBeCounted() {
    try (OwnerSession sql = new OwnerSession(db)) {
      assertThatThrownBy(() -> sql.rowsRead("select")).hasMessageContaining("TestLedger.create()");
      assertThatThrownBy(() -> sql.buffers("select")).hasMessageContaining("TestLedger.create()");
    }
  }

  @Test
  void manyRowsAreNoticed() {
    db.execute(
        """
        insert into escapement.task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state,
          due_at, tries_left)
        select n, n, 'north', 'work', 'local', 'default', 0, 2, 'SCHEDULED', now(), 5
        from generate_series(1, 2000) n""");

    assertThat(database.reset()).isFalse();
  }
}
