package io.escapement.console.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.operations.Problem;
import io.escapement.ledger.operations.ReportedProcess;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProblemGroupTest {

  private static final List<Rows.KindChannels> KINDS =
      List.of(
          new Rows.KindChannels("sms", List.of("carrier")),
          new Rows.KindChannels("print", List.of("local")));

  /** Each is "NAME subject"; a missing part is critical. */
  private static List<Problem> problems(String... problems) {
    return Stream.of(problems)
        .map(text -> text.split(" ", 2))
        .map(
            parts ->
                new Problem(
                    parts[0].startsWith("NO_") ? Problem.Severity.ACT : Problem.Severity.LOOK,
                    parts[0],
                    parts[1],
                    null,
                    "",
                    ""))
        .toList();
  }

  private static List<String> groups(List<ReportedProcess> processes, String... problems) {
    return ProblemGroup.of(problems(problems), processes, KINDS).stream()
        .map(g -> g.cause().problem() + g.effects().stream().map(Problem::problem).toList())
        .toList();
  }

  private static ReportedProcess silent(String part, long pid) {
    Instant at = Instant.EPOCH;
    return new ReportedProcess(
        part, "h", pid, "1", at, at, "SILENT", 0, List.of(), List.of(), List.of());
  }

  @Test
  void anOutageTakesWhatFollowsFromItAndNothingElse() {
    assertThat(
            groups(
                List.of(),
                "CHANNEL_OUT carrier",
                "KEY_BLOCKED sms",
                "KIND_FAILS print",
                "KIND_FAILS sms",
                "PARKED carrier",
                "PARKED fax",
                "QUARANTINED print"))
        .containsExactly(
            "CHANNEL_OUT[KEY_BLOCKED, KIND_FAILS, PARKED]", "KIND_FAILS[QUARANTINED]", "PARKED[]");
  }

  @Test
  void partsThatDiedInOneProcessAreOneGroup() {
    String[] problems = {
      "NO_INGEST ingest", "NO_RELAY relay", "PROCESS_SILENT ingest on h", "UNDECIDED north"
    };
    assertThat(groups(List.of(silent("ingest", 7), silent("relay", 7)), problems))
        .containsExactly("NO_RELAY[NO_INGEST, PROCESS_SILENT, UNDECIDED]");
    assertThat(groups(List.of(silent("ingest", 7), silent("relay", 8)), problems))
        .containsExactly("NO_INGEST[PROCESS_SILENT, UNDECIDED]", "NO_RELAY[]");
  }

  @Test
  void theSummaryCounts() {
    assertThat(ProblemGroup.summary(problems("NO_RELAY relay", "PARKED a", "PARKED b", "PARKED c")))
        .isEqualTo("1 critical problem, 3 warnings");
    assertThat(ProblemGroup.summary(List.of())).isEqualTo("No problems");
  }
}
