package io.escapement.ledger;

import static io.escapement.ledger.operations.Attribution.because;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.escapement.ledger.LedgerScript.Feature;
import io.escapement.ledger.operations.OperatorLedger.RedriveResult;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Thousands of random commands: PostgreSQL and a model in memory must agree on everything. */
class LedgerModelPostgresTest {

  private static final Logger LOG = LoggerFactory.getLogger(LedgerModelPostgresTest.class);

  private static final int COMMANDS = 500;
  private static final int MANY_COMMANDS = Integer.getInteger("ledger.commands", 5_000);
  private static final int EPISODE = 100;
  private static final int MAX_EPISODES_OF_A_CONTROL = 200;
  private static final int MAX_SHRINKING_RUNS = 300;

  /** Repeat a run with {@code -Dledger.seed=…}. */
  private static final long SEED =
      Long.getLong("ledger.seed", ThreadLocalRandom.current().nextLong());

  /** Fixed, because a control must find its fault in every run; with this one, early. */
  private static final long CONTROL_SEED = 26;

  private static LedgerRows rows;

  @BeforeAll
  static void open() throws Exception {
    rows = new LedgerRows();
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
    assertThat(assertAgreement(MANY_COMMANDS).cases)
        .as("cases with -Dledger.seed=%d", SEED)
        .containsKeys(ModelCoverage.Case.values());
  }

  private static ModelCoverage assertAgreement(int commands) {
    ModelCoverage coverage = new ModelCoverage();
    for (int episode = 0; episode * EPISODE < commands; episode++) {
      long[] episodeCommands = LedgerScript.random(SEED + episode, EPISODE);
      Set<Feature> features = features(SEED + episode);
      try {
        new LedgerScript(rows, features, coverage).run(episodeCommands);
      } catch (Throwable failure) {
        fail(explain(features, episodeCommands), failure);
      }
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

  /** A guard of the schema's functions, what stands there without it, and the features to use. */
  record Guard(String function, String guard, String without, Set<Feature> features) {
    Guard(String function, String guard, String without) {
      this(function, guard, without, Set.of());
    }
  }

  static List<Guard> guards() {
    return List.of(
        new Guard("observe", "t.id = u.task and t.attempt = u.attempt", "t.id = u.task"),
        new Guard("observe", "l.lease_until > clock_timestamp()", "true"),
        new Guard("observe", "and a.late_outcome is null", ""),
        new Guard("is_claimable", "(t).due_at <= p_now", "(t).due_at IS NOT NULL"),
        new Guard("claim_obstacle", "(t).expires_at <= p_now", "false"),
        new Guard(
            "settle",
            "where r.next_state >= 'DONE' or is_failure",
            "where r.next_state > 'DONE' or is_failure"),
        new Guard(
            "settle", "case when r.next_uncertain then t.first_sent_at end", "t.first_sent_at"),
        new Guard("reclaim", "t.lease_until between p_from and now()", "false"),
        new Guard("redrive", "v_task.attempt is distinct from p_attempt", "false"),
        // An undecided replay hides the task from a reschedule.
        new Guard(
            "reschedule_for",
            "where id = any(c_tasks) order by id;",
            "where id = any(c_tasks) and (p_source, p_id) not in (select source, event_id from enqueued);"),
        // A notification is not found by its source.
        new Guard(
            "intents_of", "i.tenant = coalesce(p_tenant, i.tenant)", "i.namespace = p_source"),
        // A lock timeout is taken for the request's fault.
        new Guard("decide_chosen", "not blames_content(sqlstate)", "false"),
        new Guard("cancel_by_number", "or t.uncertain then 'REQUESTED'", "then 'REQUESTED'"),
        new Guard("identify_requests", "elsif f.conflict is null then", "elsif false then"),
        new Guard(
            "shortage",
            "or not has_shared_room(g, c_shared_tasks, c_shared_bytes)",
            "",
            Set.of(Feature.RESERVATIONS)),
        // Each task of a claim finds the room that the first one found.
        new Guard("take_permits", "v_room[n] := v_room[n] - 1;", "", Set.of(Feature.LIMITS)),
        new Guard(
            "store_limit",
            "least(v_old.tokens, p_new.burst)",
            "p_new.burst",
            Set.of(Feature.LIMITS)),
        // A quarantined head frees its key.
        new Guard(
            "advance_heads", "t.state < 'DONE'", "t.state < 'QUARANTINED'", Set.of(Feature.KEYS)),
        new Guard("lock_rival", "and is_replaceable(t)", "", Set.of(Feature.KEYS)),
        new Guard("meet_rivals", "v_rival.issued > r.issued", "false", Set.of(Feature.KEYS)),
        new Guard(
            "take_turn",
            "elsif p_predecessor is null or",
            "elsif true or",
            Set.of(Feature.SCHEDULES)));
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
      assertThat(findsSomething(guard.features)).isTrue();
    } finally {
      rows.db.execute(original);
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
      assertThat(findsSomething(Set.of())).isTrue();
    } finally {
      rows.db.execute(
          """
          delete from escapement.rule;
          insert into escapement.rule select * from public.rule_before;
          drop table public.rule_before
          """);
    }
  }

  private static boolean findsSomething(Set<Feature> features) {
    for (int episode = 0; episode < MAX_EPISODES_OF_A_CONTROL; episode++) {
      Throwable failure = failure(features, LedgerScript.random(CONTROL_SEED + episode, EPISODE));
      if (failure != null) {
        LOG.info("found in episode {}: {}", episode, failure.toString().lines().limit(2).toList());
        return true;
      }
    }
    return false;
  }

  private static String explain(Set<Feature> features, long[] failing) {
    long[] smallest = shrink(features, failing);
    LedgerScript script = new LedgerScript(rows, features, new ModelCoverage());
    String last = "it does not fail when it is run again";
    try {
      script.run(smallest);
    } catch (Throwable failure) {
      last = String.valueOf(failure.getMessage());
    }
    return "with -Dledger.seed=%d and %s; %d commands suffice: %s%n%s%n%s"
        .formatted(
            SEED,
            features,
            smallest.length,
            Arrays.toString(smallest),
            String.join("\n", script.log().stream().filter(l -> !l.startsWith("define")).toList()),
            last);
  }

  /** Leaves out ever smaller parts while the rest goes on failing. */
  private static long[] shrink(Set<Feature> features, long[] failing) {
    long[] smallest = failing;
    int runs = 0;
    for (int part = Math.max(1, failing.length / 2); part > 0; part /= 2) {
      for (int from = 0; from + part <= smallest.length && runs < MAX_SHRINKING_RUNS; runs++) {
        long[] without = new long[smallest.length - part];
        System.arraycopy(smallest, 0, without, 0, from);
        System.arraycopy(smallest, from + part, without, from, without.length - from);
        if (failure(features, without) != null) {
          smallest = without;
        } else {
          from += part;
        }
      }
    }
    return smallest;
  }

  private static @Nullable Throwable failure(Set<Feature> features, long[] commands) {
    try {
      new LedgerScript(rows, features, new ModelCoverage()).run(commands);
      return null;
    } catch (Throwable failure) {
      return failure;
    }
  }
}
