package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.IngestLedger;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class HistoryPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final IngestLedger ingest = db.ingest();

  @Test
  void aRequestHasOneTimelineFromItsEnqueuingToItsEnd() {
    db.execute("select escapement.enqueue('/s', '1', 'work', 'a', 'acme')");
    assertThat(events()).containsExactly("ENQUEUED");
    assertThat(state()).containsExactly("UNDECIDED/");
    ingest.decideEnqueued(null, false, 10);
    assertThat(events()).containsExactly("ACCEPTED", "SCHEDULED");
    assertThat(state()).containsExactly("SCHEDULED/");

    claim("one");
    assertThat(events()).containsExactly("ACCEPTED", "CLAIMED 1");
    observe(1, "FAILED");
    db.execute("select escapement.quarantine(id, 'odd') from escapement.task");
    db.execute("select escapement.redrive(id, attempt, 'fixed') from escapement.task");
    claim("two");
    long attempt = db.number("select attempt from escapement.task");
    observe(attempt, "COMPLETED");
    assertThat(events())
        .containsSubsequence(
            "ACCEPTED",
            "RUN 1",
            "FAILED 1",
            "QUARANTINE",
            "REDRIVE",
            "RUN " + attempt,
            "COMPLETED " + attempt,
            "DONE");
    assertThat(state()).containsExactly("DONE/COMPLETED");
    assertThat(db.reader().history("/s", "1"))
        .anySatisfy(entry -> assertThat(entry.detail()).isEqualTo("effect of 1 bytes"))
        .anySatisfy(entry -> assertThat(entry.detail()).contains("by postgres", "fixed"));
  }

  @Test
  void aPauseThatHeldItUpIsShown() {
    db.execute("select escapement.pause('kind', 'work', 'long ago')");
    db.execute("select escapement.resume('kind', 'work')");
    db.execute("select escapement.pause('queue', 'default', 'moving')");
    db.execute("select escapement.enqueue('/s', '1', 'work', 'a', 'acme')");
    ingest.decideEnqueued(null, false, 10);
    db.execute("select escapement.resume('queue', 'default')");
    db.execute("select escapement.pause('kind', 'work', 'stocktaking')");
    db.execute("select escapement.resume('kind', 'work')");
    db.execute("update escapement.task set due_at = due_at - interval '2 hours 3 minutes'");
    claim("one");
    observe(1, "COMPLETED");
    db.execute("select escapement.pause('kind', 'work', 'later')");
    assertThat(events())
        .containsExactly(
            "PAUSE", "ACCEPTED", "RESUME", "PAUSE", "RESUME", "RUN 1", "COMPLETED 1", "DONE");
    assertThat(db.reader().history("/s", "1"))
        .anySatisfy(entry -> assertThat(entry.detail()).contains(", began 2 h 3 min "));
  }

  @Test
  void whatIsUnknownHasNoHistoryUnlessSomebodyCancelledIt() {
    assertThat(events()).isEmpty();
    db.execute("select * from escapement.cancel('/s', '1', 'too early')");
    assertThat(events()).containsExactly("CANCEL");
  }

  @Test
  void anotherRequestsActionsAreNotShown() {
    db.execute("select escapement.enqueue('/s', '1', 'work', 'a', 'acme')");
    ingest.decideEnqueued(null, false, 10);
    db.execute("select * from escapement.cancel('/s', '1#reminder')");
    db.execute("select * from escapement.reschedule_request('1/x', 'y', now())");
    assertThat(events()).containsExactly("ACCEPTED", "SCHEDULED");
  }

  private List<String> state() {
    return db.column(
        "select concat(state, '/', outcome) from escapement.requests where namespace = '/s' and event_id = '1'");
  }

  private void claim(String owner) {
    db.execute(
        "select * from public.claim_tasks('%s', array(select id from escapement.task))"
            .formatted(owner));
  }

  private void observe(long attempt, String seen) {
    db.execute(
        """
        select * from escapement.observe(array(select id from escapement.task), array[%d],
          array['%s'], p_effects => array['x'::bytea])"""
            .formatted(attempt, seen));
  }

  private List<String> events() {
    return db.reader().history("/s", "1").stream()
        .map(entry -> entry.event() + (entry.attempt() == null ? "" : " " + entry.attempt()))
        .toList();
  }
}
