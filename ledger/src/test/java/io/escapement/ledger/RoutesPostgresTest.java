package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static io.escapement.ledger.dispatch.ReleasedCalls.released;
import static io.escapement.ledger.operations.Attribution.because;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Route;
import io.escapement.ledger.dispatch.UnservedRoute;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.operations.OperatorLedger.Scope;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class RoutesPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final TestOperator operator = db.operator();
  private final DispatchLedger dispatcher = db.dispatcher();

  @BeforeEach
  void open() {
    operator.defineChannel(TestOperator.opaque("mail", Duration.ofSeconds(5)), "test");
    operator.defineKind(KindDefinition.local("letter").withChannel("mail"), "test");
  }

  @Test
  void aTasksKindAndChannelAreTold() {
    submit(request("a").build(), request("b").kind("letter").build());
    long work = db.number("select id from escapement.task where kind = 'work'");
    long letter = db.number("select id from escapement.task where kind = 'letter'");
    assertThat(released(dispatcher).routesOf(List.of(work, letter, letter + 1_000_000)))
        .isEqualTo(Map.of(work, new Route("work", "local"), letter, new Route("letter", "mail")));
    assertThat(released(dispatcher).routesOf(List.of())).isEmpty();
  }

  @Test
  void whatIsDueAndNobodyHereCanRunIsToldWithSinceWhen() {
    submit(
        request("a").build(),
        request("b").kind("letter").build(),
        request("c").kind("letter").tenant("other").build());
    Instant oldest =
        Instant.parse(
            db.column(
                    "select to_char(min(due_at) at time zone 'utc', 'YYYY-MM-DD\"T\"HH24:MI:SS.US\"Z\"')"
                        + " from escapement.task where kind = 'letter'")
                .get(0));
    WorkFilter local = new WorkFilter(Set.of("work", "letter"), Set.of("local"));
    assertThat(dispatcher.discovery().unserved("default", local))
        .containsExactly(new UnservedRoute(new Route("letter", "mail"), oldest));
    WorkFilter mail = new WorkFilter(Set.of(), Set.of("local", "mail"));
    assertThat(dispatcher.discovery().unserved("default", mail))
        .extracting(UnservedRoute::route)
        .containsExactly(new Route("work", "local"));
    assertThat(
            dispatcher
                .discovery()
                .unserved("default", new WorkFilter(Set.of("work"), Set.of("local", "mail"))))
        .isEmpty();
    assertThat(dispatcher.discovery().unserved("default", WorkFilter.ANY)).isEmpty();
  }

  @Test
  void whatIsNotDueOrPausedIsNotMissed() {
    submit(request("b").kind("letter").dueAt(Instant.now().plusSeconds(3_600)).build());
    WorkFilter local = new WorkFilter(Set.of("work", "letter"), Set.of("local"));
    assertThat(dispatcher.discovery().unserved("default", local)).isEmpty();
    submit(request("c").kind("letter").build());
    operator.pause(Scope.CHANNEL, "mail", because("test"));
    assertThat(dispatcher.discovery().unserved("default", local)).isEmpty();
    operator.resume(Scope.CHANNEL, "mail", because("test"));
    assertThat(dispatcher.discovery().unserved("default", local)).hasSize(1);
  }

  /**
   * A channel that is named serves any kind; kinds count where the work is done in the database.
   */
  @Test
  void aCallNeedsItsChannelAndLocalWorkItsHandler() {
    submit(request("a").build(), request("b").kind("letter").build());
    long work = db.number("select id from escapement.task where kind = 'work'");
    long letter = db.number("select id from escapement.task where kind = 'letter'");
    assertThat(claimed("1", new WorkFilter(Set.of("letter"), Set.of("local")))).isEmpty();
    assertThat(claimed("2", new WorkFilter(Set.of(), Set.of("local", "push")))).isEmpty();
    assertThat(claimed("3", new WorkFilter(Set.of("other"), null))).isEmpty();
    assertThat(claimed("4", new WorkFilter(Set.of(), Set.of("local", "mail"))))
        .containsExactly(letter);
    assertThat(claimed("5", new WorkFilter(Set.of("work"), Set.of("local", "mail"))))
        .containsExactly(work);
  }

  @Test
  void theHorizonLeavesKindsOut() {
    submit(request("a").build(), request("b").kind("letter").build());
    WorkFilter both = new WorkFilter(Set.of("work"), Set.of("local", "mail"));
    assertThat(horizon(both, Set.of())).isEqualTo(2);
    assertThat(horizon(both, Set.of("letter"))).isEqualTo(1);
    assertThat(horizon(both, Set.of("letter", "work"))).isZero();
  }

  @Test
  void aWorkerPausesAChannelOfTheOutsideOnceAndNoOther() {
    assertThat(dispatcher.suspend("mail", "401 five times")).isTrue();
    assertThat(dispatcher.suspend("mail", "again")).isFalse();
    assertThat(db.column("select name || ': ' || reason from escapement.paused"))
        .containsExactly("mail: 401 five times");
    assertThat(
            db.column(
                "select result from escapement.operator_action where action = 'suspend' order by id"))
        .containsExactly("PAUSED", "ALREADY_PAUSED");
    assertThatThrownBy(() -> dispatcher.suspend("local", "no")).hasMessageContaining("local");
    assertThat(operator.resume(Scope.CHANNEL, "mail", because("new credentials"))).isTrue();
  }

  private List<Long> claimed(String owner, WorkFilter work) {
    return claimDue(dispatcher, owner, "default", work, 10).stream()
        .map(ClaimAnswer::task)
        .toList();
  }

  private int horizon(WorkFilter work, Set<String> without) {
    Instant until = Instant.now().plusSeconds(60);
    return released(dispatcher)
        .horizon("default", TestLedger.ALL_SLOTS, work, until, 1_000, false, without)
        .entries()
        .size();
  }

  private void submit(Submission.Request... requests) {
    try (IngestLedger ingest = db.ingest()) {
      assertThat(db.submit(ingest, requests)).containsOnly(Decision.ACCEPTED);
    }
  }
}
