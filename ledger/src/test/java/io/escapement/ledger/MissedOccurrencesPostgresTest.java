package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Until an occurrence has started, its policy alone decides. Schedules are hourly, from 09:50. */
class MissedOccurrencesPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final ScheduleSession at = new ScheduleSession(db, "/s");

  @AfterEach
  void audit() {
    assertThat(at.violations()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "ALL, SKIP, 10:00 11:00 12:00, 0",
    "ALL, ALLOW, 10:00 11:00 12:00, 0",
    "LATEST, SKIP, 12:00, 2",
    "LATEST, ALLOW, 12:00, 2",
    "NONE, SKIP, '', 3",
    "NONE, ALLOW, '', 3"
  })
  void itMakesNoDifferenceWhatWasDown(String missed, String overlap, String runs, String skipped) {
    for (String down : List.of("workers", "ingest", "both", "admission")) {
      at.setClock("09:50");
      at.define(
          down,
          "p_cron => '@hourly', p_missed => '%s', p_overlap => '%s'".formatted(missed, overlap));
      for (String time : List.of("10:00", "11:00", "12:00")) {
        at.setClock(time);
        if (down.equals("admission")) {
          at.fire();
        } else if (down.equals("workers") || (down.equals("both") && time.equals("10:00"))) {
          at.fireAt(time);
        }
      }
      at.setClock("12:10");
      List<String> started = new ArrayList<>();
      for (String time : List.of("12:11", "12:12", "12:13", "12:14", "12:15")) {
        started.addAll(start());
        end("COMPLETED");
        at.fireAt(time);
      }

      assertThat(String.join(" ", started)).as(down).isEqualTo(runs);
      assertThat(at.read(down, "skipped")).as(down).isEqualTo(skipped);
      at.call("delete_schedule", down);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"NONE", "ORDERED"})
  void theLatestOccurrenceTakesOverThePositionInTheQueue(String keyMode) {
    at.run("select set_key_mode('work', '" + keyMode + "')");
    fireFirst();
    at.run("select submit(:source, 'later', 'default', 'work', '{}')");
    at.fireAt("11:00");

    assertThat(at.one("select event_id from claim_next('w', 'default', 1)")).endsWith("11:00:00Z");
  }

  @Test
  void anOccurrenceKeepsItsPositionInABusyKey() {
    at.run("select set_key_mode('work', 'ORDERED')");
    fireFirst();
    at.run("select submit(:source, 'later', 'default', 'work', '{}', 'k')");
    at.fireAt("11:00");

    assertThat(start()).containsExactly("10:00");
  }

  @Test
  void aLockedOccurrenceIsDroppedLaterAndDoesNotStartMeanwhile() {
    fireFirst();
    try (OwnerSession open = new OwnerSession(db)) {
      open.run("begin; select from task for update");
      at.fireAt("11:00");
      open.run("rollback");
    }
    assertThat(start()).isEmpty();

    at.fireAt("11:01");
    assertThat(start()).containsExactly("11:00");
    assertThat(at.read("n", "skipped")).isEqualTo("1");
  }

  @Test
  void aMissedOccurrenceTakesNoToken() {
    fireFirst();
    at.run("select set_dispatch_limit('kind', 'work', p_rate => 1, p_per => '1 day')");
    at.setClock("11:00");
    assertThat(start()).isEmpty();

    at.fireAt("11:00");

    assertThat(start()).containsExactly("11:00");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pause_schedule(:source, 'n')", "retire_kind('work')"})
  void aLateOccurrenceIsDroppedAlthoughItsScheduleHasStopped(String stop) {
    fireFirst();
    at.define("n", "p_cron => '@hourly', p_missed => 'NONE'");
    at.run("select " + stop);
    at.fire();
    assertThat(at.run("select state from task")).containsExactly("SCHEDULED");
    assertThat(at.violations()).isEmpty();

    at.setClock("12:00");
    assertThat(start()).isEmpty();
    try (OwnerSession open = new OwnerSession(db)) {
      open.run("begin; select from task for update");
      at.fire();
      open.run("rollback");
    }
    at.fireAt("12:02");

    assertThat(at.run("select outcome from requests")).containsExactly("MISSED");
    assertThat(at.read("n", "concat_ws(' ', state, skipped, next_at)")).isEqualTo("PAUSED 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pause_schedule", "find_schedule"})
  void anOccurrenceThatIsReleasedTooLateIsDroppedSoon(String call) {
    fireFirst();
    at.define("n", "p_cron => '@hourly', p_missed => 'NONE'");
    start();
    at.call(call, "n");
    at.fireAt("10:02");

    end("RELEASED");
    at.fireAt("10:04");

    assertThat(at.run("select outcome from requests")).containsExactly("MISSED");
  }

  @ParameterizedTest
  @CsvSource({
    "local, QUARANTINED, POISONED, 'retry(id, attempt)'",
    "local, FAILED, POISONED, 'retry(id, attempt)'",
    "fax, FAILED, TIMEOUT, 'resolve(id, ''RETRY'')'"
  })
  void aBadOccurrenceBlocksNothingAndItsRetryOverlapsNothing(
      String channel, String exhaustion, String seen, String retry) {
    at.run("select define_channel('fax', 'OPAQUE', '1 second')");
    at.run(
        "select define_kind('work', p_channels => '{%s}', p_exhaustion => '%s')"
            .formatted(channel, exhaustion));
    fireFirst();
    start();
    end(seen);
    at.fireAt("11:00");
    at.run("select " + retry + " from task where attempt = 1");
    at.decide();

    assertThat(start()).containsExactly("11:00");
    assertThat(start()).isEmpty();
    end(seen);
    assertThat(start()).containsExactly("10:00");
    at.fireAt("12:00");
    assertThat(at.read("n", "skipped")).isEqualTo("1");
  }

  @Test
  void anUndecidedReplayIsNotDroppedInPlaceOfItsOccurrence() {
    fireFirst();
    at.run("select enqueue(source, last_id, kind, '{}', tenant, null, 'k') from schedule");
    at.fireAt("11:00");

    assertThat(start()).containsExactly("11:00");
  }

  @Test
  void aRunningRequestIsAnOverlapAlthoughAnotherIsUndecided() {
    fireFirst();
    start();
    at.define("n", "p_cron => '@hourly', p_overlap => 'ALLOW'");
    at.call("run_schedule", "n");
    at.define("n", "p_cron => '@hourly'");
    at.fireAt("11:00");

    assertThat(at.read("n", "skipped")).isEqualTo("1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ALL    | update task set lease_until = now()                                   | 0 | 10:00
          ALL    | select observe(array[id], '{1}', '{RELEASED}') from task              | 0 | 10:00
          LATEST | select observe(array[id], '{1}', '{RELEASED}') from task              | 2 | 12:00
          LATEST | select observe(array[id], '{1}', '{RELEASED}', '{snoozed}') from task | 1 | 10:00
          """)
  void aWorkerThatIsGoneIsNoOverlap(String missed, String gone, String skipped, String next) {
    fireFirst();
    at.define("n", "p_cron => '@hourly', p_missed => '" + missed + "'");
    start();
    at.run(gone);
    List.of("11:00", "12:00").forEach(at::fireAt);
    at.run("select reclaim('default', array(select generate_series(0, 255)), 10)");

    assertThat(at.read("n", "skipped")).isEqualTo(skipped);
    assertThat(start()).containsExactly(next);
  }

  @Test
  void aScheduleThatIsDefinedAgainDropsItsUnstartedOccurrence() {
    fireFirst();
    at.call("delete_schedule", "n");
    at.define("n", "p_cron => '@hourly'");
    at.fireAt("11:00");

    assertThat(start()).containsExactly("11:00");
  }

  @Test
  void schedulesOfOneKeyKeepOnePositionEach() {
    at.run("select set_key_mode('work', 'ORDERED')");
    at.setClock("09:50");
    List.of("a", "b")
        .forEach(
            name -> at.define(name, "p_cron => '@hourly', p_subject => 'k', p_overlap => 'ALLOW'"));
    List.of("10:00", "11:00", "12:00", "13:00", "14:00", "15:00").forEach(at::fireAt);

    assertThat(at.owner().number("select count(*) from outstanding")).isBetween(2L, 4L);
  }

  @Test
  void aScheduleThatIsDefinedAgainKnowsItsRunningOccurrence() {
    fireFirst();
    start();
    at.call("delete_schedule", "n");
    at.define("n", "p_cron => '@hourly'");
    at.fireAt("11:00");

    assertThat(at.call("run_schedule", "n")).isEqualTo("SKIPPED");
    assertThat(at.requests()).containsExactly("n/10:00");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          p_every => '1 minute'                    | fire_schedules(1)                             | 20159
          p_cron => '* * * * *'                    | fire_schedules(1), fire_schedules(1)          | 20159
          p_cron => '@hourly', p_missed => 'ALL'   | fire_schedules(1)                             | 168
          p_cron => '@hourly', p_missed => 'ALL'   | pause_schedule(:source, 'n')                  | 336
          p_cron => '@hourly', p_missed => 'ALL'   | retime_schedule(:source, 'n', '@daily')       | 336
          """)
  void whatIsDroppedIsCounted(String definition, String call, String skipped) {
    at.setClock("09:50");
    at.define("n", definition);
    at.setClock("2027-01-18T09:50");
    at.run("select " + call);

    assertThat(at.run("select value from figures() where metric = 'schedule.skipped.occurrences'"))
        .containsExactly(skipped);
  }

  private void fireFirst() {
    at.setClock("09:50");
    at.define("n", "p_cron => '@hourly', p_subject => 'k'");
    at.fireAt("10:00");
  }

  private List<String> start() {
    return at.run(
        """
        select advance_keys(100);
        select substring(event_id from 'T(..:..)')
        from claim_next(gen_random_uuid()::text, 'default', 10) order by 1""");
  }

  private void end(String seen) {
    at.run("select observe(array[task], array[attempt], '{" + seen + "}') from in_flight");
  }
}
