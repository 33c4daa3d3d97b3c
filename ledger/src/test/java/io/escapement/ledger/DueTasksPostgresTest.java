package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.DueTasks.DueTask;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a dispatcher in ingest's process learns of an admission. */
class DueTasksPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final IngestLedger ingest = db.ingest();
  private final List<DueTask> told = new ArrayList<>();

  /** As another session sees them when the listener is called. */
  private final List<String> visible = new ArrayList<>();

  @BeforeEach
  void listen() {
    db.execute("select escapement.define_kind('unwanted')");
    ingest.announceTo(
        new DueTasks() {
          @Override
          public boolean wants(String kind) {
            return !kind.equals("unwanted");
          }

          @Override
          public void admitted(List<DueTask> tasks) {
            told.addAll(tasks);
            for (DueTask task : tasks) {
              visible.addAll(
                  db.column(
                      "select event_id from escapement.requests where task = " + task.task()));
            }
          }
        });
  }

  @Test
  void aDueTaskIsAnnouncedAfterItsCommit() {
    db.submit(ingest, request("a").tenant("acme").build());

    assertThat(visible).containsExactly("a");
    DueTask task = told.getFirst();
    assertThat(
            db.column(
                "select concat_ws(' ', queue, tenant, kind, channel, slot) from escapement.task"))
        .containsExactly(
            String.join(" ", task.queue(), "acme", task.kind(), task.channel(), "" + task.slot()));
    assertThat(
            db.number("select count(*) from escapement.task where due_at = '" + task.dueAt() + "'"))
        .isOne();
  }

  @Test
  void onlyNewWantedAndDueTasksAreAnnouncedAndTheDecisionsKeepTheirOrder() {
    Submission.Request first = request("first").build();
    db.submit(ingest, first);

    assertThat(
            db.submit(
                ingest,
                request("later").dueAt(Instant.now().plusSeconds(3_600)).build(),
                first,
                request("undefined").kind("undefined").build(),
                request("second").build(),
                request("unwanted").kind("unwanted").build()))
        .containsExactly(
            Decision.ACCEPTED,
            Decision.REPLAY,
            Decision.INVALID,
            Decision.ACCEPTED,
            Decision.ACCEPTED);
    assertThat(visible).containsExactly("first", "second");
  }

  @Test
  void aLargeBatchIsNotLookedUp() {
    assertThat(
            db.submit(
                ingest,
                IntStream.range(0, 101)
                    .mapToObj(i -> request("r" + i).build())
                    .toArray(Submission.Request[]::new)))
        .hasSize(101)
        .containsOnly(Decision.ACCEPTED);
    assertThat(told).isEmpty();
  }
}
