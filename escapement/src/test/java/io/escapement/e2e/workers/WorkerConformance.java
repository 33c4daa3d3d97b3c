package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.clients.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What every worker library must do. A Java application schedules the tasks. */
abstract class WorkerConformance extends WakeUpScenarios {

  private final Library library;

  WorkerConformance(Library library) {
    super(library);
    this.library = library;
  }

  @Test
  void aWrongAddressIsExplainedAndEndsIt() throws Exception {
    Map<String, String> reasons =
        Map.of(
            "jdbc:" + url(),
            "remove jdbc:",
            url().replaceFirst("[^/]*$", "postgres"),
            "has no ledger",
            url() + "?options=-cdefault_transaction_read_only%3Don",
            "connect to the primary");
    for (Map.Entry<String, String> wrong : reasons.entrySet()) {
      Tool worker = start(wrong.getKey());
      assertThat(worker.process().waitFor()).isOne();
      assertThat(Files.readString(worker.err())).contains(wrong.getValue());
    }
  }

  @Test
  void aFailureThatCannotBeRecordedStopsNoOtherTask() throws Exception {
    db.execute(
        """
        create or replace function escapement.worker_fail(p_token text, p_error text default null,
          p_snooze interval default null, p_retry boolean default true) returns text
        language plpgsql as $$ begin raise exception 'broken'; end $$""");
    Tool worker = worker(Map.of("concurrency", 1, "lease", 4));
    schedule(1, 1, "throw");
    awaitLog(worker, "broken");
    db.execute("select escapement.define_kind('job', p_lease => '1 minute')");
    schedule(2, 2, "");
    assertOneEffectEach(2);
  }

  @Test
  void tasksThatWereFetchedAheadAreReleasedWhenHandlersSlowDown() throws Exception {
    call("'declare'");
    // A fetch of first attempts takes longer than a task may wait.
    db.execute(
        """
        create function shop.slow_down() returns trigger language plpgsql as $$
        begin
          perform pg_sleep(1.1), set_config('shop.slept', 'yes', true)
          where current_setting('shop.slept', true) is distinct from 'yes';
          return null;
        end $$;
        create trigger slow_down after update on escapement.task for each row
          when (old.attempt = 0 and new.attempt = 1) execute function shop.slow_down()""");
    schedule(1, 1, "seem fast and hold");
    schedule(2, 5, "");
    worker(Map.of("concurrency", 1));
    await().until(this::outcomes, all -> all.size() >= 4);
    assertThat(outcomes()).hasSize(4).containsOnly("RELEASED");
    assertThat(db.column("select max(finished_at - claimed_at) > '2 s' from escapement.attempt"))
        .as("the wait begins after the fetch")
        .containsExactly("t");
    openGate();
    assertOneEffectEach(5);
    assertThat(effects()).contains("1/1");
  }

  @Test
  void itKeepsTheApiOfEachRelease() throws Exception {
    List<String> current = library.api(library.project());

    assertThat(library.releases()).contains("bfd73d4e");
    for (String release : library.releases()) {
      assertThat(library.api(library.project(release)))
          .as("the API of %s; see docs/reference/compatibility.md", release)
          .contains("Worker.run")
          .isSubsetOf(current);
    }
  }

  @Test
  void itInstallsFromAGitUrl(@TempDir Path project) throws Exception {
    library.installFromGit(project);
    assertThat(callWith(library.conformanceProgram(project), "'declare'"))
        .containsExactly("['shop-app']");
  }
}
