package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.dispatch.ClaimedTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a claim finds the lanes for which it has no hint. */
class LaneSearchPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  private final ClaimSession claims = new ClaimSession(db.dispatcher(), sql);

  @Test
  void lanesBehindABacklogAndAmongTimersAreFoundInSteps() {
    pausedBacklog(2_000);
    claims.add(1_500, "'t' || n", "work");
    sql.run("update task set due_at = now() + '1 day' where tenant like 't%'");
    claims.add(1, "'z'", "work");
    assertThat(claims.search(9)).isEmpty();
    assertThat(claims.last.progress().searchAgain()).isNotNull();
    claims.change("'walk_at', null");
    assertThat(claims.search(9)).map(ClaimedTask::tenant).containsExactly("z");
    assertThat(claims.last.progress().searchAgain()).isNull();
  }

  @Test
  void behindABacklogANewTaskIsFoundAtOnceAndAnOldOneByTheWalk() {
    pausedBacklog(40);
    claims.add(100, "'t' || n", "work");
    sql.run("update task set due_at = now() + '1 day' where tenant like 't%'");
    claims.search(1);
    claims.add(2, "'z' || n", "work");
    claims.change("'rewound_at', now() + interval '1 hour'");
    sql.run("update task set due_at = now() where tenant = 'z2'");
    assertThat(claims.search(9)).map(ClaimedTask::tenant).containsExactly("z2");
    assertThat(claims.last.progress().searchAgain()).isNotNull();
    // The step grows with the time since the last one.
    claims.change("'rewind_at', null, 'rewound_at', now() - interval '5 seconds'");
    assertThat(claims.search(9)).map(ClaimedTask::tenant).containsExactly("z1");
  }

  /** The first task was due this long before the last search, and the second much earlier. */
  @ParameterizedTest
  @ValueSource(strings = {"0.1 s", "1 s", "10 s"})
  void aTaskThatIsCommittedLateIsFoundWithoutARewind(String late) {
    claims.search(1);
    claims.postponeRewinds();
    claims.add(2, "'t' || n", "work");
    sql.run(
        "update task set due_at = now() - interval '15 s' - case tenant when 't1' then interval '%s' else '16 s' end"
            .formatted(late));
    claims.change("'read_until', (select max(due_at) from task) + interval '" + late + "'");
    assertThat(claims.search(9)).map(ClaimedTask::tenant).containsExactly("t1");
    claims.change("'rewind_at', null");
    assertThat(claims.search(9)).map(ClaimedTask::tenant).containsExactly("t2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1 microsecond"})
  void aBurstIsFoundWithoutARewindOrAWalk(String apart) {
    claims.search(1);
    claims.postponeRewinds();
    claims.add(700, "'t' || n", "work");
    sql.run(
        "update task set due_at = now() + (id - (select max(id) from task)) * interval '"
            + apart
            + "'");
    assertThat(claims.drain(100)).hasSize(700);
  }

  @Test
  void theEndOfAPauseStartsTheSearchOverEvenIfNoSearchHasSeenThePause() {
    claims.add(2, "'a'", "work");
    claims.search(1);
    sql.run("select pause('kind', 'work', 'test')");
    assertThat(claims.next(9)).isEmpty();
    assertThat(claims.last.backlog()).isEmpty();
    assertThat(claims.last.progress().searchAgain()).isEqualTo(Duration.ZERO);
    sql.run("select resume('kind', 'work', 'test')");
    claims.change("'rewound_at', now(), 'read_until', now(), 'behind', false");
    claims.postponeRewinds();
    assertThat(claims.search(9)).hasSize(1);
  }

  @Test
  void anotherServerStartsTheSearchOver() {
    claims.search(1);
    claims.postponeRewinds();
    claims.add(1, "'a'", "work");
    assertThat(claims.search(9)).isEmpty();
    claims.change("'server', 'another'");
    assertThat(claims.search(9)).hasSize(1);
  }

  @Test
  void aStoredLaneGoesBackToATaskThatWasLocked() throws SQLException {
    List<Long> tasks = claims.add(500, "'t' || n % 50", "work");
    try (Connection other =
        open("select 1 from escapement.task where id = " + tasks.getFirst() + " for update")) {
      for (int i = 0; i < 3; i++) {
        claims.search(50);
      }
      claims.next(50);
      other.rollback();
    }
    claims.change("'rewind_at', null");
    List<ClaimedTask> searched = claims.search(1); // it may be the lane's turn already
    assertThat(sql.number("select count(*) from stored_lane where tenant = 't1'")).isOne();
    assertThat(List.of(searched, claims.next(60), claims.next(60)))
        .flatMap(got -> got.stream().map(ClaimedTask::task).toList())
        .contains(tasks.getFirst());
  }

  @Test
  void storedLanesThatAnOpenTransactionHasTakenAreServedAndCauseNoBusyLoop() throws SQLException {
    claims.add(100, "'t' || n % 50", "work");
    claims.search(50);
    try (Connection other = open("delete from escapement.stored_lane returning 1")) {
      long left = 50;
      for (int i = 0; i < 5; i++) {
        claims.change("'rewind_at', null");
        left -= claims.search(50).size();
      }
      assertThat(left).isZero();
      assertThat(claims.last.backlog()).isNotEmpty().noneMatch(lane -> lane.delay().isZero());
      other.rollback();
    }
  }

  @Test
  void besideOtherStoredLanesThoseThatAnOpenTransactionHasTakenAreServed() throws SQLException {
    claims.add(1_000, "'t' || n % 50", "work");
    claims.search(50);
    try (Connection other =
        open("delete from escapement.stored_lane where tenant = 't1' returning 1")) {
      for (int i = 0; i < 40; i++) {
        claims.change("'rewind_at', null");
        claims.search(10);
      }
      assertThat(sql.number("select count(*) from task where tenant = 't1' and attempt > 0"))
          .isBetween(5L, 13L);
      other.rollback();
    }
  }

  @Test
  void aSearchFindsTheLanesThatAnotherCallerHasStoredSinceTheLastOne() {
    claims.search(1);
    claims.postponeRewinds();
    claims.change("'first_turn', now() - interval '1 minute'");
    claims.add(1, "'a'", "work");
    sql.run(
        "insert into stored_lane select queue, tenant, kind, channel, due_at, now() - interval '30 s', 0 from task");
    claims.next(1);
    assertThat(claims.search(1)).hasSize(1);
  }

  private void pausedBacklog(int tasks) {
    claims.add(tasks, "'giant'", "work");
    sql.run("select set_tenant('giant'), pause('tenant', 'giant', 'test')");
  }

  private Connection open(String statement) throws SQLException {
    Connection connection = db.connection();
    connection.setAutoCommit(false);
    LoginSession.column(connection, statement);
    return connection;
  }
}
