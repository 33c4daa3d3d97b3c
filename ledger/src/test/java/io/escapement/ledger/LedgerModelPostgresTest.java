package io.escapement.ledger;

import static io.escapement.ledger.operations.Attribution.because;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.escapement.ledger.LedgerScript.Feature;
import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.ModelEpisode.Failure;
import io.escapement.ledger.operations.OperatorLedger.RedriveResult;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Thousands of random commands: PostgreSQL and a model in memory must agree on everything. */
@Order(1)
class LedgerModelPostgresTest {

  private static final Logger LOG = LoggerFactory.getLogger(LedgerModelPostgresTest.class);

  private static final int COMMANDS = 200;
  private static final int MANY_COMMANDS =
      Integer.getInteger("ledger.commands", Boolean.getBoolean("chaos") ? 2_000 : 700);

  private static final int MAX_EPISODES = 300;

  /** Repeat a run with {@code -Dledger.seed=…}. */
  private static final long SEED =
      Long.getLong("ledger.seed", ThreadLocalRandom.current().nextLong());

  /** Fixed, because a control must find its fault in every run; with this one, early. */
  private static final long CONTROL_SEED = 26;

  private static LedgerRows rows;

  @BeforeAll
  static void open() throws Exception {
    rows = new LedgerRows(TestLedger.create());
    LedgerScript.define(rows);
  }

  @AfterAll
  static void close() throws Exception {
    rows.close();
  }

  @Test
  void ledgerAndModelAgree() {
    assertAgreement(COMMANDS);
  }

  @Tag("long")
  @Test
  void ledgerAndModelAgreeForManyCommands() {
    ModelCoverage coverage = assertAgreement(MANY_COMMANDS);
    // Goes on for the cases that this seed has not drawn yet.
    for (Case wanted : Case.values()) {
      Start start = startFor(wanted);
      for (int i = 0; i < MAX_EPISODES && !coverage.cases.containsKey(wanted); i++) {
        assertAgreement(start.features, start.seed + i, coverage);
        if (i > 0 && coverage.cases.containsKey(wanted)) {
          LOG.warn("{} is drawn only by the seed {}; start there", wanted, start.seed + i);
        }
      }
    }
    assertThat(coverage.cases).as("cases with -Dledger.seed=%d", SEED).containsKeys(Case.values());
  }

  private record Start(long seed, Set<Feature> features) {}

  /** An episode that draws the case. If the commands change, the search goes on from there. */
  private static Start startFor(Case wanted) {
    return switch (wanted) {
      case NOTIFICATION_FOUND_BY_KEY,
          SPEEDS_OF_INGEST_COMPARED,
          REPLACED_ON_ARRIVAL,
          ID_OF_AN_EARLY_CANCELLATION_USED,
          REPLACED_BY_A_CANCELLED_REQUEST,
          RETRY_KEPT_ITS_KEY,
          RETRY_GOT_A_NEW_KEY,
          KEY_CANCELLED_IN_BULK,
          KEY_RETRIED_IN_BULK ->
          new Start(1, Set.of(Feature.KEYS, Feature.RETRIES));
      case APPLICATION_LIMITED,
          PREFIX_GAVE_NO_RIGHT,
          PERMIT_OF_A_DEAD_WORKER_TAKEN,
          OCCURRENCE_RETRIED ->
          new Start(3, EnumSet.allOf(Feature.class));
      case QUARANTINED_TASK_REPLACED, OVERDUE_FOLLOWER_KEPT, OLDER_THAN_A_STARTED_TASK ->
          new Start(51, Set.of(Feature.KEYS));
      case CLAIM_SHARED, SUSPECT_REPORTED, SUSPECT_ISOLATED ->
          new Start(26, Set.of(Feature.SHARES));
      case MARK_FOUND_BY_A_FETCH -> new Start(26, Set.of(Feature.MARKS));
      case GROUP_NAME_IN_BOTH_APPLICATIONS, CLAIMED_WITH_A_GRANT ->
          new Start(0, Set.of(Feature.APPLICATIONS));
      case RETRY_CANCELLED -> new Start(38, Set.of(Feature.RETRIES));
      case LOCKED_TASK_REPLACED -> new Start(18, Set.of(Feature.KEYS, Feature.TRANSACTIONS));
      case OCCURRENCE_SKIPPED -> new Start(85, EnumSet.allOf(Feature.class));
      case OVERLAP_PREVENTED -> new Start(52, Set.of(Feature.SCHEDULES));
      case MARK_OUTLIVED_ITS_LEASE -> new Start(21, Set.of(Feature.KEYS, Feature.MARKS));
      case LOCKED_TASK_NOT_FORGOTTEN ->
          new Start(3, Set.of(Feature.RETENTION, Feature.TRANSACTIONS));
      case FIRED_BESIDE_A_TRANSACTION ->
          new Start(2, Set.of(Feature.SCHEDULES, Feature.TRANSACTIONS));
      default -> new Start(1, EnumSet.allOf(Feature.class));
    };
  }

  private static void assertAgreement(Set<Feature> features, long seed, ModelCoverage coverage) {
    ModelEpisode episode = ModelEpisode.random(rows, features, seed);
    episode
        .run(coverage)
        .ifPresent(
            failure ->
                fail(
                    "-Dledger.seed="
                        + SEED
                        + ", episode "
                        + seed
                        + ", "
                        + episode.explain(any -> true)
                        + "\nclaims are partly random; the first run was:\n"
                        + String.join("\n", failure.log()),
                    failure.cause()));
  }

  private static ModelCoverage assertAgreement(int commands) {
    ModelCoverage coverage = new ModelCoverage();
    for (int episode = 0; episode * ModelEpisode.COMMANDS < commands; episode++) {
      assertAgreement(features(SEED + episode), SEED + episode, coverage);
    }
    LOG.info(
        "{} commands with -Dledger.seed={} agree; {} of {} rules were needed, cases {}, answers {}",
        commands,
        SEED,
        coverage.rules.size(),
        rows.db.number("select count(*) from escapement.rule"),
        coverage.cases,
        coverage.answers);
    assertThat(coverage.rules).hasSizeGreaterThan(Math.min(commands / 30, 100));
    return coverage;
  }

  /** Episodes use all features, some, all and none, in turn. */
  private static Set<Feature> features(long seed) {
    Set<Feature> features = EnumSet.allOf(Feature.class);
    SplittableRandom random = new SplittableRandom(~seed);
    switch (Math.floorMod(seed, 4)) {
      case 1 -> features.removeIf(feature -> random.nextBoolean());
      case 3 -> features.clear();
      default -> {}
    }
    return features;
  }

  /**
   * A guard of the schema's functions, what stands there without it, and the scripts to use. The
   * search is shortest from the seed that {@code -Dtest.log=all} prints.
   */
  record Guard(String function, String guard, String without, Set<Feature> features, long seed) {
    Guard(String function, String guard, String without, Set<Feature> features) {
      this(function, guard, without, features, CONTROL_SEED);
    }

    Guard(String function, String guard, String without) {
      this(function, guard, without, Set.of());
    }
  }

  static List<Guard> guards() {
    return List.of(
        new Guard("observe", "t.id = u.task and t.attempt = u.attempt", "t.id = u.task"),
        new Guard("observe", "l.lease_until > clock_timestamp()", "true"),
        new Guard("observe", "and a.late_outcome is null", ""),
        new Guard("task_obstacle", "(t).due_at > p_now", "false"),
        new Guard("has_expired", "p_expires_at <= p_now", "false"),
        // Weights don't count.
        new Guard(
            "draw_shares",
            "select weight from budget",
            "select 1 from budget",
            Set.of(Feature.SHARES)),
        // The first lane takes the whole claim.
        new Guard(
            "share_claim",
            "least(v_room, v_free, v_counts[i])",
            "least(v_room, v_free)",
            Set.of(Feature.SHARES)),
        // A lane is read backwards.
        new Guard(
            "share_claim",
            "order by t.due_at limit v_count",
            "order by t.due_at desc limit v_count",
            Set.of(Feature.SHARES)),
        new Guard(
            "suspects_to_lease", "elsif isolates is null then", "else", Set.of(Feature.SHARES)),
        new Guard(
            "finalize_worker_marks",
            "xact between r.first and r.last",
            "false",
            Set.of(Feature.MARKS)),
        // A key's last follower runs first.
        new Guard(
            "first_follower",
            "ORDER BY k.\"position\"",
            "ORDER BY k.\"position\" DESC",
            Set.of(Feature.KEYS)),
        new Guard(
            "transition",
            "where r.next_state >= 'DONE' or is_failure",
            "where r.next_state > 'DONE' or is_failure"),
        new Guard(
            "transition", "case when r.next_uncertain then t.first_sent_at end", "t.first_sent_at"),
        new Guard(
            "transition",
            "else 'COMPLETED' end",
            "else coalesce(u.seen, 'COMPLETED') end",
            Set.of(Feature.MARKS)),
        new Guard("lock_task", "state_of(t)", "t.state", Set.of(Feature.MARKS), 36),
        new Guard("internal_reclaim", "lease_until between p_leases_from and now()", "false"),
        new Guard("redrive", "t.attempt is distinct from p_attempt", "false", Set.of(), 29),
        // An undecided replay hides the task from a reschedule.
        new Guard(
            "reschedule_for",
            "where id = any(r.tasks) order by id;",
            "where id = any(r.tasks) and (p_source, p_id) not in (select source, event_id from enqueued);",
            Set.of(),
            30),
        // A notification is not found by its source.
        new Guard(
            "intents_of", "i.tenant = coalesce(p_tenant, i.tenant)", "i.namespace = p_source"),
        // A lock timeout is taken for the request's fault.
        new Guard("decide_chosen", "not blames_content(sqlstate)", "false", Set.of(), 28),
        new Guard("cancel_by_number", "or t.uncertain then 'REQUESTED'", "then 'REQUESTED'"),
        new Guard("identify_requests", "elsif f.conflict is null then", "elsif false then"),
        new Guard(
            "shortage",
            "or not has_shared_room(g, c_shared_tasks, c_shared_bytes)",
            "",
            Set.of(Feature.RESERVATIONS),
            27),
        // Each task of a claim finds the room that the first one found.
        new Guard("acquire_permits", "v_room[n] := v_room[n] - 1;", "", Set.of(Feature.LIMITS)),
        new Guard(
            "store_limit",
            "least(v_old.tokens, p_new.burst)",
            "p_new.burst",
            Set.of(Feature.LIMITS)),
        // A quarantined head frees its key.
        new Guard(
            "advance_heads",
            "t.state < 'DONE'",
            "t.state < 'QUARANTINED'",
            Set.of(Feature.KEYS),
            27),
        new Guard(
            "lock_predecessor",
            "is_replaceable(t) or t.record_due",
            "true or t.record_due",
            Set.of(Feature.KEYS),
            27),
        new Guard(
            "compare_with_predecessors",
            "v_predecessor.issued > r.issued",
            "false",
            Set.of(Feature.KEYS)),
        new Guard(
            "take_turn",
            "elsif p_predecessor is null or",
            "elsif true or",
            Set.of(Feature.SCHEDULES)),
        // Every retry gets a new idempotency key.
        new Guard("add_retry", "and outcome = 'REJECTED'", "", Set.of(Feature.RETRIES), 31),
        // A bulk retry reverses its keys.
        new Guard(
            "internal_lock_tasks",
            "order by o.ordinal;",
            "order by o.ordinal desc;",
            Set.of(Feature.KEYS, Feature.RETRIES),
            35));
  }

  /** The controls: with a guard taken out of the schema, the same scripts must find it. */
  @Tag("long")
  @ParameterizedTest
  @MethodSource("guards")
  void aGuardThatIsTakenOutIsMissed(Guard guard) {
    String original =
        rows.db
            .column(
                "select pg_get_functiondef(p.oid) from pg_proc p where p.proname = '%s'"
                        .formatted(guard.function)
                    + " and p.pronamespace = 'escapement'::regnamespace")
            .get(0);
    assertThat(original).contains(guard.guard);
    rows.db.execute(original.replace(guard.guard, guard.without));
    try {
      assertThat(search(rows, guard.features, guard.seed, any -> true)).isPresent();
    } finally {
      rows.db.execute(original);
    }
  }

  /** A wrong result of release 0.3.0, the case that shows it, and a seed that draws that early. */
  record Fault(String result, Case shownBy, long seed, Set<Feature> features) {}

  private static final List<Fault> FAULTS =
      List.of(
          new Fault(
              "an application claims another's task",
              Case.PREFIX_GAVE_NO_RIGHT,
              0,
              Set.of(Feature.APPLICATIONS)),
          new Fault(
              "a group's name is taken",
              Case.GROUP_NAME_IN_BOTH_APPLICATIONS,
              41,
              Set.of(Feature.APPLICATIONS)),
          new Fault(
              "an old task is forgotten when it ends",
              Case.KEPT_FOR_ITS_LATE_END,
              39,
              Set.of(Feature.RETENTION)),
          new Fault("a retry gets another id", Case.RETRIED, 38, Set.of(Feature.RETRIES)),
          new Fault(
              "a cancelled id is accepted again",
              Case.ID_OF_AN_EARLY_CANCELLATION_USED,
              36,
              Set.of(Feature.KEYS)),
          new Fault(
              "the speed of ingest matters",
              Case.SPEEDS_OF_INGEST_COMPARED,
              51,
              Set.of(Feature.KEYS)),
          new Fault(
              "a lock changes a replacement",
              Case.LOCKED_TASK_REPLACED,
              18,
              Set.of(Feature.KEYS, Feature.TRANSACTIONS)),
          new Fault(
              "stale data runs last",
              Case.OLDER_THAN_A_STARTED_TASK,
              11,
              Set.of(Feature.KEYS, Feature.TRANSACTIONS)),
          new Fault(
              "a search by key misses a task",
              Case.NOTIFICATION_FOUND_BY_KEY,
              0,
              Set.of(Feature.KEYS)),
          new Fault(
              "a dead worker keeps its permit",
              Case.PERMIT_OF_A_DEAD_WORKER_TAKEN,
              34,
              Set.of(Feature.LIMITS)),
          new Fault(
              "a stale occurrence displaces the latest",
              Case.UNSTARTED_OCCURRENCE_DROPPED,
              64,
              Set.of(Feature.SCHEDULES)),
          new Fault(
              "a quarantined occurrence blocks the next",
              Case.FIRED_BESIDE_A_QUARANTINED_OCCURRENCE,
              52,
              Set.of(Feature.SCHEDULES)));

  /** With {@code -Dledger.explain=true -Dtest.log=all}, it prints a short script for each. */
  @Tag("long")
  @Test
  void theFaultsOfAnEarlierReleaseAreFound() throws Exception {
    try (LedgerRows released = LedgerRows.released()) {
      LedgerScript.define(released);
      for (Fault fault : FAULTS) {
        Predicate<Failure> how = failure -> failure.cases().contains(fault.shownBy);
        Optional<ModelEpisode> found = search(released, fault.features, fault.seed, how);
        assertThat(found).as(fault.result).isPresent();
        if (Boolean.getBoolean("ledger.explain")) {
          LOG.info("{}: {}", fault.result, found.orElseThrow().explain(how));
        }
      }
    }
  }

  @Test
  void aRedrivenTaskThatWasNeverClaimedIsUnstarted() {
    rows.empty();
    rows.db.submit(rows.ingest, Requests.request("a").build());
    rows.read();
    long task = rows.ids().values().iterator().next();
    rows.operator.quarantine(task, "test");
    assertThat(rows.operator.redrive(task, 0, because("test"))).isEqualTo(RedriveResult.REDRIVEN);
    assertThat(rows.operator.cancel("/test", "a", true, "test"))
        .containsExactly(new CancelAnswer(task, CancelAnswer.Result.CANCELLED_UNSTARTED));
  }

  /** The control of the rules themselves: a lost call that is taken for one that was never made. */
  @Test
  void aRuleThatForgetsWhatIsAtLargeIsFound() {
    rows.db.execute(
        """
        create table public.rule_before as select * from escapement.rule;
        update escapement.rule set next_state = 'SCHEDULED', next_uncertain = false
        where contract = 'IDEMPOTENT' and observation = 'LEASE_EXPIRED' and next_due = 'BACKOFF'
        """);
    try {
      assertThat(search(rows, Set.of(), CONTROL_SEED, any -> true)).isPresent();
    } finally {
      rows.db.execute(
          """
          delete from escapement.rule;
          insert into escapement.rule select * from public.rule_before;
          drop table public.rule_before
          """);
    }
  }

  /** The first episode from a seed on that fails in this way. */
  private static Optional<ModelEpisode> search(
      LedgerRows ledger, Set<Feature> features, long from, Predicate<Failure> how) {
    for (long seed = from; seed < from + MAX_EPISODES; seed++) {
      ModelEpisode episode = ModelEpisode.random(ledger, features, seed);
      if (episode.fails(how)) {
        LOG.info("found with the seed {}", seed);
        return Optional.of(episode);
      }
    }
    return Optional.empty();
  }
}
