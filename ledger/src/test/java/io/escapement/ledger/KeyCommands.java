package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;
import static io.escapement.ledger.LedgerModel.NONE;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.ModelKeys.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sets the key modes of a {@link LedgerDuo}, sends many requests to a few keys, and advances them.
 */
final class KeyCommands implements FeatureCommands {

  private static final List<String> KINDS =
      List.of("local", "local-kept", "push", "fax", "note", "note-kept");

  private final LedgerDuo duo;
  private final LedgerModel model;
  private final WorkCommands work;
  private final ApplicationCommands applications;

  KeyCommands(LedgerDuo duo, WorkCommands work, ApplicationCommands applications) {
    this.duo = duo;
    this.model = duo.model;
    this.work = work;
    this.applications = applications;
  }

  @Override
  public void begin() {
    setMode("local", new Mode(false, "local", NONE));
    setMode("fax", new Mode(false, "fax", NONE));
    setMode("local-kept", new Mode(true, "local", 1));
    setMode("push", new Mode(true, "push", 2));
    setMode("note", new Mode(true, "note", 3));
    setMode("note-kept", new Mode(false, "note", NONE));
  }

  @Override
  public void apply(SplittableRandom random) {
    switch (random.nextInt(18)) {
      case 0 -> setMode(random);
      case 1, 2, 3, 4, 5 ->
          work.admit(Stream.generate(() -> asked(random)).limit(1 + random.nextInt(3)).toList());
      case 6, 7 -> enqueue(random);
      case 8, 9, 10, 11 -> {
        work.claim(duo.some(random, 4, model.keys.outstanding()::contains), random);
        work.observe(random);
      }
      case 12 -> search(random);
      case 13 -> compareSpeedsOfIngest(random);
      default -> work.advance(1 + random.nextInt(5));
    }
  }

  private void setMode(SplittableRandom random) {
    String kind = pick(random, KINDS);
    String group = pick(random, List.of(kind, kind, "local", "note"));
    switch (random.nextInt(5)) {
      case 0 -> setMode(kind, null);
      case 1, 2 -> setMode(kind, new Mode(false, group, NONE));
      default -> setMode(kind, new Mode(true, group, pick(random, List.of(NONE, 1L, 4L))));
    }
  }

  private void setMode(String kind, @Nullable Mode mode) {
    duo.say("give %s the key mode %s".formatted(kind, mode));
    model.keys.modes.compute(kind, (name, old) -> mode);
    String arguments =
        mode == null
            ? "'NONE'"
            : "'%s', '%s', %s"
                .formatted(
                    mode.replaces() ? "REPLACE" : "ORDERED",
                    mode.group(),
                    mode.maxWait() == NONE ? null : "'" + LedgerDuo.ticks(mode.maxWait()) + "'");
    duo.rows.application.run("select set_key_mode('%s', %s)".formatted(kind, arguments));
  }

  /** A new request, mostly of a key that has tasks. */
  private Asked asked(SplittableRandom random) {
    List<ModelTask> keyed = model.keys.outstanding();
    if (random.nextBoolean() && keyed.stream().anyMatch(model.keys::canBeReplaced)) {
      keyed = keyed.stream().filter(model.keys::canBeReplaced).toList();
    }
    Asked like =
        keyed.isEmpty() || random.nextInt(5) == 0 ? null : pick(random, keyed).intent.asked;
    return new Asked(
        "/s0",
        "k" + random.nextInt(1_000),
        like == null ? pick(random, LedgerDuo.TENANTS) : like.tenant(),
        like == null || random.nextInt(3) == 0 ? pick(random, KINDS) : like.kind(),
        like == null ? pick(random, LedgerDuo.SUBJECTS) : like.subject(),
        pick(random, List.of("v", "three", "x".repeat(20))),
        model.now - pick(random, List.of(0, 0, 0, 1, 5)),
        model.moment,
        model.now + pick(random, List.of(0, 0, 0, 1, 5)),
        random.nextInt(6) == 0 ? model.now + 2 : NONE,
        random.nextBoolean() ? null : (Integer) 1);
  }

  private void enqueue(SplittableRandom random) {
    for (int n = 1 + random.nextInt(3); n > 0; n--) {
      Asked a = asked(random);
      applications.enqueue(a, a.due());
      if (random.nextInt(3) == 0) {
        applications.cancelEarly(a, random);
      }
      duo.compareRows();
    }
    if (random.nextBoolean()) {
      applications.decide(1 + random.nextInt(4));
    }
  }

  private void search(SplittableRandom random) {
    if (!model.keys.outstanding().isEmpty()) {
      ModelTask t = pick(random, model.keys.outstanding());
      Asked a = t.intent.asked;
      duo.say("search %s by its key".formatted(t));
      model.coverage.reachIf(model.isRouted(a), Case.NOTIFICATION_FOUND_BY_KEY);
      duo.agree(
          "t",
          duo.answer(
              "select %d = any(tasks) from find_tasks('all', '%s', '%s', p_key => '%s', p_limit => 1000)"
                  .formatted(duo.id(t), a.kind(), a.tenant(), a.subject())));
    }
  }

  /**
   * Makes the same calls twice, and rolls them back: with ingest after each, and only after the
   * last. The model can't show a difference, because it decides a request when the ledger does.
   */
  private void compareSpeedsOfIngest(SplittableRandom random) {
    Asked a = asked(random);
    if (model.locks.open || model.keys.hasKeptTask(a)) {
      return;
    }
    List<String> calls = new ArrayList<>();
    for (int n = 0; n < 4; n++) {
      calls.add(
          n > 0 && random.nextBoolean()
              ? "select cancel('/s0', 'i%d');".formatted(random.nextInt(n))
              : "select enqueue('/s0', 'i%d', '%s', '%d', '%s', p_subject => '%s');"
                  .formatted(
                      random.nextInt(n + 1), a.kind(), random.nextInt(2), a.tenant(), a.subject()));
    }
    duo.say("with fast and with slow ingest: " + String.join(" ", calls));
    model.coverage.reach(Case.SPEEDS_OF_INGEST_COMPARED);
    String ingest = "select decide_enqueued(null, false, 1000);";
    String states =
        "select concat_ws(' ', event_id, channel, state, value) from task t join intent i on i.id = intent_id where i.subject = '%s' and i.kind = '%s' order by 1; rollback to start"
            .formatted(a.subject(), a.kind());
    OwnerSession sql = duo.rows.application;
    try {
      // A longest wait is judged once for each batch, so it does depend on ingest.
      sql.run("begin; delete from enqueued; update kind set max_wait = null");
      sql.run(
          "select set_limits(999, 9999), set_tenant('%s', 99, 999), advance_keys(100); savepoint start"
              .formatted(a.tenant()));
      String end = ingest + "select advance_keys(100);" + states;
      duo.agree(sql.run(String.join(ingest, calls) + end), sql.run(String.join("", calls) + end));
    } finally {
      sql.run("rollback");
    }
  }
}
