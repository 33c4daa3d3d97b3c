package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.ModelOwners.Application;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.DueClaims;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.WorkFilter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The claims of a {@link LedgerDuo} in which the ledger chooses: of dispatchers and of workers. */
final class ClaimCommands {

  /** Those that share a cursor. */
  private record Caller(@Nullable Application login, String queue, WorkFilter work) {}

  private static final Set<String> LOCAL = Set.of("local");

  private final LedgerDuo duo;
  private final LedgerModel model;
  private final WorkCommands work;
  private final Map<Caller, String> cursors = new HashMap<>();
  private final Set<Caller> fetchers = new HashSet<>();

  /** The marks that workers have made. */
  final Set<ModelTask> finished = new HashSet<>();

  ClaimCommands(LedgerDuo duo, WorkCommands work) {
    this.duo = duo;
    this.model = duo.model;
    this.work = work;
  }

  void claim(@Nullable Application login, SplittableRandom random) {
    boolean fetches = random.nextInt(3) == 0;
    WorkFilter filter =
        !fetches
            ? WorkCommands.work(random)
            : new WorkFilter(login == null && random.nextBoolean() ? LOCAL : null, LOCAL);
    List<String> queues =
        model.tasks().stream()
            .filter(t -> model.claims.claimable(filter, t) || t.marked())
            .map(t -> t.queue)
            .distinct()
            .toList();
    if (queues.isEmpty() && random.nextInt(8) > 0) {
      work.pass(random);
      return;
    }
    Caller caller =
        new Caller(login, pick(random, queues.isEmpty() ? LedgerDuo.QUEUES : queues), filter);
    int limit = random.nextInt(3) == 0 ? 1 + random.nextInt(4) : 100;
    claim(caller, fetches, limit, random.nextInt(4) == 0, random);
  }

  /** Two tenants with different weights get a backlog, of which a claim takes a part. */
  void share(BudgetCommands budgets, SplittableRandom random) {
    budgets.weigh("acme", 1 + random.nextInt(4));
    for (String tenant : List.of("acme", "a")) {
      List<LedgerModel.Asked> batch = new ArrayList<>();
      for (int n = 0; n < 4; n++) {
        batch.add(model.asked("/s0", "b" + model.moment + "-" + n, tenant, "local", null));
      }
      work.admit(batch);
      duo.compareRows();
    }
    Caller caller =
        new Caller(null, model.kinds.get("local").queue(), new WorkFilter(LOCAL, LOCAL));
    claim(caller, random.nextBoolean(), 3 + random.nextInt(3), true, random);
    // A task kills one worker after the other.
    for (int crashes = random.nextInt(4) == 0 ? 3 : 0; crashes > 0; crashes--) {
      duo.compareRows();
      duo.pass(3);
      for (int limit : List.of(0, 100)) {
        duo.compareRows();
        fetch(caller.queue, limit, random);
      }
    }
  }

  /** By a worker for all kinds. */
  void fetch(String queue, int limit, SplittableRandom random) {
    claim(new Caller(null, queue, new WorkFilter(null, LOCAL)), true, limit, false, random);
  }

  /** An empty lane in an old cursor takes part in the shares, so only a new one's are checked. */
  private void claim(
      Caller caller, boolean fetches, int limit, boolean newCursor, SplittableRandom random) {
    if (duo.rows.isReleased) {
      work.claim(caller.login, duo.some(random, 4, ModelTask::waits), random);
      return;
    }
    duo.say(
        "%s %d as %s%s"
            .formatted(fetches ? "fetch" : "claim", limit, caller, newCursor ? ", anew" : ""));
    if (fetches) {
      fetch(caller, limit, newCursor);
    } else {
      dispatch(caller, limit, newCursor, random);
    }
    // The model's time stands still, so no limit keeps a permit for a waiter.
    duo.rows.application.run("update limit_use set waiters = '{}' where waiters <> '{}'");
  }

  private void dispatch(Caller caller, int limit, boolean newCursor, SplittableRandom random) {
    String cursor = newCursor ? null : cursors.get(caller);
    List<ModelTask> hinted =
        cursor == null ? List.of() : duo.some(random, random.nextInt(3), ModelTask::waits);
    boolean search = hinted.isEmpty() || random.nextBoolean();
    duo.say("with hints for %s%s".formatted(hinted, search ? " and a search" : ""));
    String owner = work.owner(caller.login);
    ModelChoice choice = choice(caller, t -> true);
    NextClaim.Result result =
        duo.rows
            .dispatcher(caller.login)
            .claims()
            .claimNext(
                owner,
                "waiter",
                new NextClaim(
                    caller.queue,
                    caller.work,
                    DueClaims.room(caller.work, limit),
                    cursor == null ? null : duo.rows.withoutWait(cursor),
                    search,
                    hinted.stream().map(duo::id).toList(),
                    Map.of(),
                    List.of()));
    cursors.put(caller, result.progress().cursor());
    List<ClaimAnswer> got = new ArrayList<>();
    for (ClaimAnswer answer : result.answers()) {
      if (answer instanceof ClaimAnswer.Suspect suspect) {
        assertThat(suspect.lostLeases()).isEqualTo(ModelClaims.lostLeases(task(answer.task())));
        model.coverage.reach(Case.SUSPECT_REPORTED);
      } else if (answer instanceof ClaimAnswer.Claimed || answer instanceof ClaimAnswer.NotRun) {
        got.add(answer);
      }
    }
    List<ModelTask> chosen = got.stream().map(answer -> task(answer.task())).toList();
    assertThat(chosen).as("suspects").noneMatch(t -> ModelClaims.lostLeases(t) > 0);
    long leased = got.stream().filter(ClaimAnswer.Claimed.class::isInstance).count();
    assertThat(leased).isLessThanOrEqualTo(limit);
    duo.agreeInAnyOrder(
        expect(caller, owner, choice, chosen), got.stream().map(work::words).toList());
    work.checkIdempotencyKeys(chosen, got);
    Predicate<ModelTask> waits =
        behind(choice.due.stream().filter(t -> ModelClaims.lostLeases(t) > 0).toList());
    // A claim that has a task ends after ten rounds, and each suspect can take one.
    if (leased > 0 && result.answers().size() - got.size() >= 5) {
      waits = waits.or(t -> result.backlog().stream().anyMatch(lane -> holds(lane, t)));
    }
    if (search) {
      choice.assertComplete(chosen, leased == limit, waits);
    } else if (leased < limit) {
      choice.assertComplete(chosen, false, waits.or(t -> !hinted.contains(t)));
    }
    if (cursor == null) {
      choice.assertFair(chosen, limit);
    }
  }

  private static boolean holds(NextClaim.Backlog lane, ModelTask t) {
    return lane.limit() == null
        && t.intent.asked.tenant().equals(lane.tenant())
        && lane.route().kind().equals(t.intent.asked.kind());
  }

  private void fetch(Caller caller, int limit, boolean newCursor) {
    if (newCursor) {
      fetchers.clear();
    }
    boolean first = fetchers.add(caller);
    Predicate<ModelTask> own =
        t ->
            t.queue.equals(caller.queue)
                && model.claims.mayClaim(caller.login, t)
                && (caller.work.kinds() == null
                    || caller.work.kinds().contains(t.intent.asked.kind()));
    for (ModelTask t : model.tasks()) {
      if (t.marked() && own.test(t) && (first || finished.contains(t))) {
        model.coverage.reachIf(!first, Case.MARK_FOUND_BY_A_FETCH);
        t.transition("COMPLETED", LedgerModel.NONE);
      }
    }
    // These are due a moment after the fetch has begun.
    List<ModelTask> reclaimed = model.claims.reclaim(caller.queue, own);
    model.keys.advance(t -> own.test(t) && ModelClaims.serves(caller.work, t));
    ModelChoice choice = choice(caller, t -> !reclaimed.contains(t));

    String owner = work.owner(caller.login);
    duo.rows.application.run(
        newCursor
            ? "delete from worker_cursor"
            : "update worker_cursor set cursor.rewind_at = null");
    List<String> got =
        duo.rows.application.run(
            LedgerDuo.as(
                caller.login,
                "select split_part(token, ':', 2) from worker_fetch('%s', '%s', %d, %s)"
                    .formatted(
                        owner,
                        caller.queue,
                        limit,
                        caller.work.kinds() == null ? null : "'{local}'")));
    assertThat(got).hasSizeLessThanOrEqualTo(limit).doesNotHaveDuplicates();
    List<ModelTask> leased = got.stream().map(id -> task(Long.parseLong(id))).toList();
    // A fetch does not name the tasks that it ends.
    List<String> ended = duo.rows.application.run("select id from task where state >= 'DONE'");
    List<ModelTask> chosen = new ArrayList<>(leased);
    choice.due.stream().filter(t -> ended.contains("" + duo.id(t))).forEach(chosen::add);
    List<ModelTask> isolated = choice.due.stream().filter(ModelClaims::isIsolated).toList();
    long taken = chosen.stream().filter(isolated::contains).count();
    assertThat(taken).as("isolated tasks").isLessThanOrEqualTo(1);
    model.coverage.reachIf(taken > 0 && isolated.size() > 1, Case.SUSPECT_ISOLATED);
    List<ModelTask> unwanted =
        choice.due.stream()
            .filter(t -> ModelClaims.lostLeases(t) > 0 && model.claims.unwanted(t))
            .toList();
    duo.agreeInAnyOrder(
        expect(caller, owner, choice, chosen).stream()
            .filter(words -> !words.contains(" SETTLED "))
            .map(words -> words.replaceFirst(" CLAIMED .*", ""))
            .toList(),
        leased.stream().map(t -> t.label).toList());
    boolean isolates = taken > 0 || !isolated.stream().allMatch(model.limits::hasRoom);
    choice.assertComplete(
        chosen,
        leased.size() == limit,
        behind(isolates ? isolated : List.of()).or(behind(unwanted)));
    if (first) {
      choice.assertFair(chosen, limit);
    }
  }

  /** Some suspects, and the tasks of the limits that keep a permit for them. */
  private Predicate<ModelTask> behind(List<ModelTask> suspects) {
    List<ModelLimits.Target> kept =
        suspects.stream()
            .flatMap(ModelLimits.Target::of)
            .filter(model.limits.targets()::contains)
            .toList();
    return t -> suspects.contains(t) || ModelLimits.Target.of(t).anyMatch(kept::contains);
  }

  private ModelChoice choice(Caller caller, Predicate<ModelTask> wanted) {
    return new ModelChoice(
        model, caller.login, caller.work, wanted.and(t -> t.queue.equals(caller.queue)));
  }

  /** Lets the model claim what the ledger has chosen, and returns the model's answers. */
  private List<String> expect(
      Caller caller, String owner, ModelChoice choice, List<ModelTask> chosen) {
    assertThat(chosen).allMatch(t -> t.queue.equals(caller.queue));
    // A task that the claim ends takes nothing from limits, so the order does not matter.
    List<ModelTask> first =
        chosen.stream().filter(t -> choice.due.contains(t) || t.intent.schedule == null).toList();
    List<String> expected =
        new ArrayList<>(model.claims.claim(caller.login, owner, caller.work, first));
    // It may have held back another task of its schedule, which a later round of the claim finds.
    chosen.stream()
        .filter(t -> !first.contains(t))
        .sorted(Comparator.comparingLong(t -> t.due))
        .forEach(
            t -> expected.addAll(model.claims.claim(caller.login, owner, caller.work, List.of(t))));
    return expected;
  }

  private ModelTask task(long id) {
    return model.tasks().stream().filter(t -> duo.id(t) == id).findAny().orElseThrow();
  }
}
