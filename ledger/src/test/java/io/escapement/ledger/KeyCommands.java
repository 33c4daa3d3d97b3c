package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;
import static io.escapement.ledger.LedgerModel.NONE;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelKeys.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sets the key modes of a {@link LedgerDuo}, crowds a few keys, and advances them. */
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
    setMode("local-kept", new Mode(true, "local", NONE));
    setMode("push", new Mode(true, "push", 2));
    setMode("note", new Mode(true, "note", 3));
    setMode("note-kept", new Mode(false, "note", NONE));
  }

  @Override
  public void apply(SplittableRandom random) {
    switch (random.nextInt(16)) {
      case 0 -> setMode(random);
      case 1, 2, 3, 4, 5 ->
          work.admit(Stream.generate(() -> asked(random)).limit(1 + random.nextInt(3)).toList());
      case 6, 7 -> enqueue(random);
      case 8, 9, 10, 11 -> {
        work.claim(duo.some(random, 4, model.keys.outstanding()::contains), random);
        work.observe(random);
      }
      default -> advance(1 + random.nextInt(5));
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
      duo.compareRows();
    }
    if (random.nextBoolean()) {
      applications.decide(1 + random.nextInt(4));
    }
  }

  private void advance(int limit) {
    duo.say("advance keys, %d at a time".formatted(limit));
    List<String> got = new ArrayList<>();
    List<String> rows;
    do {
      rows =
          duo.rows.application.run(
              "select coalesce(task_id::text, more::text) from advance_keys(" + limit + ")");
      rows.stream().skip(1).forEach(id -> got.add(duo.label(Long.parseLong(id))));
    } while (Boolean.parseBoolean(rows.getFirst()));
    duo.agreeInAnyOrder(model.keys.advance(t -> true).stream().map(t -> t.label).toList(), got);
  }
}
