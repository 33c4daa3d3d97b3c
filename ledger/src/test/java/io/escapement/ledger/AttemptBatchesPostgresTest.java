package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Calls about several attempts at once. */
class AttemptBatchesPostgresTest {
  @RegisterExtension final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final OwnerSession other = new OwnerSession(db);
  private List<String> tasks;

  @BeforeEach
  void claim() {
    sql.run("select submit('/test', n::text, 'acme', 'work', 'v') from generate_series(1, 2) n");
    tasks = sql.run("select task_id from claim_next('me', 'default', 2) order by 1");
  }

  @Test
  void aReportThatWaitsForATaskHasNotLockedALaterOne() {
    String report =
        "select answer from observe('{%s,%s}', '{1,1}', '{COMPLETED,COMPLETED}')"
            .formatted(tasks.getLast(), tasks.getFirst());
    String waits =
        "select cardinality(pg_blocking_pids(" + other.number("select pg_backend_pid()") + "))";
    sql.run("begin; select from task order by id limit 1 for update");
    CompletableFuture<List<String>> answers =
        CompletableFuture.supplyAsync(() -> other.run(report), Thread::startVirtualThread);
    await().until(() -> db.number(waits) == 1);

    List<String> free = sql.run("select id from task order by id for update skip locked; commit");

    assertThat(answers.join()).containsExactly("APPLIED", "APPLIED");
    assertThat(free).isEqualTo(tasks);
  }

  @Test
  void anEndedAttemptIsNotRenewedWithItsSuccessor() {
    String calls =
        """
        select observe('{:task}', '{1}', '{RELEASED}'); commit;
        select claim_tasks('me', '{:task}');
        select answer from renew('{:task,:task}', '{1,2}')""";

    assertThat(sql.run(calls.replace(":task", tasks.getFirst())))
        .containsExactly("LOST", "RENEWED");
  }
}
