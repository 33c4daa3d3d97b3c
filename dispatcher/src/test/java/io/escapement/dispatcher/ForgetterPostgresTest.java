package io.escapement.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.Requests;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ForgetterPostgresTest {
  private static final String AGE_CANCELLATIONS =
      "update escapement.operator_action set at = now() - interval '8 days'";

  private static final int BATCH = 20;

  @Test
  void whatEndedBeforeTheWindowIsForgotten() {
    try (TestLedger db = TestLedger.create()) {
      IngestLedger ingest = db.ingest();
      for (int i = 0; i < 3; i++) {
        db.submit(ingest, Requests.request("r" + i).build());
        db.execute("select * from escapement.cancel('/test', 'r" + i + "')");
        db.execute(AGE_CANCELLATIONS);
      }
      db.execute(
          "update escapement.intent set accepted_at = now() - interval '8 days',"
              + " last_issued_at = now() - interval '8 days' where event_id <> 'r2'");
      Forgetter forgetter = new Forgetter(db.dispatcher(), System::nanoTime);
      assertThat(forgetter.runOnce()).as("the pause at the end").isPositive();
      assertThat(db.column("select event_id from escapement.intent")).containsExactly("r2");
    }
  }

  @Test
  void oldTimersAreSteppedOverSlowlyAndDelayNothingElse() {
    AtomicLong clock = new AtomicLong();
    try (TestLedger db = TestLedger.create()) {
      IngestLedger ingest = db.ingest();
      for (int batch = 0; batch < 4; batch++) {
        String prefix = "timer-" + batch + "-";
        db.submit(
            ingest,
            IntStream.range(0, BATCH)
                .mapToObj(i -> Requests.request(prefix + i).build())
                .toArray(Submission.Request[]::new));
      }
      db.submit(ingest, Requests.request("ended").build());
      db.execute("select * from escapement.cancel('/test', 'ended')");
      db.execute(AGE_CANCELLATIONS);
      db.execute(
          "update escapement.intent set accepted_at = now() - interval '8 days',"
              + " last_issued_at = now() - interval '8 days'");
      Forgetter forgetter = new Forgetter(db.dispatcher(), clock::get, BATCH);

      Duration pause = untilPause(forgetter);
      assertThat(db.number("select count(*) from escapement.intent")).isEqualTo(4 * BATCH);
      assertThat(
              db.number(
                  "select count(*) from escapement.intent, escapement.retention where id < next_intent"))
          .as("the pass over all has examined one batch")
          .isEqualTo(BATCH);

      // It ends behind the frontier, so only the pass over all can find it.
      db.execute("select * from escapement.cancel('/test', 'timer-3-7')");
      db.execute(AGE_CANCELLATIONS);
      for (int second = 0; second < 3; second++) {
        assertThat(db.number("select count(*) from escapement.intent")).isEqualTo(4 * BATCH);
        assertThat(pause).isEqualTo(Duration.ofSeconds(1));
        clock.addAndGet(pause.toNanos());
        pause = untilPause(forgetter);
      }
      assertThat(db.number("select count(*) from escapement.intent")).isEqualTo(4 * BATCH - 1);
    }
  }

  @Test
  void timersThatEndTogetherAreDeletedWithoutAPause() {
    AtomicLong clock = new AtomicLong();
    try (TestLedger db = TestLedger.create()) {
      db.submit(
          db.ingest(),
          IntStream.range(0, 4 * BATCH)
              .mapToObj(i -> Requests.request("timer-" + i).build())
              .toArray(Submission.Request[]::new));
      db.execute(
          "update escapement.intent set accepted_at = now() - interval '8 days',"
              + " last_issued_at = now() - interval '8 days'");
      Forgetter forgetter = new Forgetter(db.dispatcher(), clock::get, BATCH);
      clock.addAndGet(untilPause(forgetter).toNanos());

      db.execute("select escapement.cancel('/test', event_id) from escapement.intent");
      db.execute(AGE_CANCELLATIONS);
      untilPause(forgetter);

      assertThat(db.number("select count(*) from escapement.intent"))
          .as("only the batch that the pass had already examined")
          .isEqualTo(BATCH);
    }
  }

  private static Duration untilPause(Forgetter forgetter) {
    Duration pause = forgetter.runOnce();
    for (int turn = 0; turn < 100 && pause.isZero(); turn++) {
      pause = forgetter.runOnce();
    }
    return pause;
  }
}
