package io.escapement.ledger;

import static io.escapement.ledger.operations.Attribution.because;

import io.escapement.ledger.dispatch.Forgotten;
import io.escapement.ledger.operations.OperatorLedger.Resolution;
import io.escapement.ledger.operations.OperatorLedger.Scope;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What operators ask of a {@link LedgerDuo}. */
final class OperatorCommands {

  private static final List<String> RESOLUTIONS = List.of("DONE", "FAILED", "RETRY");

  /** Which tasks are meant; null is any. */
  private record Filter(
      @Nullable String kind, @Nullable String channel, @Nullable String lastOutcome) {}

  private final LedgerDuo duo;

  OperatorCommands(LedgerDuo duo) {
    this.duo = duo;
  }

  void cancel(SplittableRandom random) {
    boolean runs = random.nextInt(3) > 0;
    List<ModelTask> some =
        duo.some(random, 1, t -> t.state == TaskState.CLAIMED || (!t.ended() && !runs));
    String key =
        random.nextInt(20) == 0 || some.isEmpty() ? "/nobody|n1" : some.getFirst().intent.key;
    cancel(key, random.nextInt(4) == 0);
  }

  void cancel(String key, boolean unstartedOnly) {
    if (duo.model.isLocked(key)) {
      return;
    }
    duo.say("cancel %s%s".formatted(key, unstartedOnly ? " if unstarted" : ""));
    int bar = key.lastIndexOf('|');
    List<CancelAnswer> got =
        duo.rows.operator.cancel(
            key.substring(0, bar), key.substring(bar + 1), unstartedOnly, "model");
    duo.agreeInAnyOrder(
        duo.model.cancel(key, unstartedOnly),
        got.stream()
            .map(a -> (a.task() == 0 ? "" : duo.label(a.task()) + " ") + a.result())
            .toList());
  }

  void quarantine(SplittableRandom random) {
    duo.some(random, 1, ModelTask::pending).forEach(this::quarantine);
  }

  void quarantine(ModelTask t) {
    duo.say("quarantine %s".formatted(t.label));
    duo.agree(t.quarantine(), duo.rows.operator.quarantine(duo.id(t), "model"));
  }

  void redrive(SplittableRandom random) {
    List<ModelTask> some = duo.some(random, 1, t -> t.state == TaskState.QUARANTINED);
    if (some.stream().noneMatch(t -> t.state == TaskState.QUARANTINED) && random.nextInt(3) > 0) {
      quarantine(random);
      return;
    }
    for (LedgerDuo.Held h : duo.held(random, some)) {
      duo.say("redrive %s".formatted(h));
      duo.agree(
          h.task().redrive(h.attempt()),
          duo.rows.operator.redrive(duo.id(h.task()), h.attempt(), because("model")).name());
    }
  }

  void reschedule(SplittableRandom random) {
    for (LedgerDuo.Held h : duo.held(random, duo.some(random, 1, ModelTask::pending))) {
      long due = duo.model.now + random.nextInt(7) - 1;
      duo.say("reschedule %s in %d".formatted(h, due - duo.model.now));
      Instant when = Objects.requireNonNull(duo.at(duo.rows.clock(), due));
      duo.agree(
          h.task().reschedule(h.attempt(), due),
          duo.rows.operator.reschedule(duo.id(h.task()), h.attempt(), when, "model"));
    }
  }

  void resolve(SplittableRandom random) {
    for (ModelTask t : duo.some(random, 1, ModelTask::parked)) {
      String word = LedgerDuo.pick(random, RESOLUTIONS);
      duo.say("resolve %s as %s".formatted(t.label, word));
      duo.agree(
          duo.model.resolve(t, word),
          duo.rows.operator.resolve(duo.id(t), Resolution.valueOf(word), because("model")).name());
    }
  }

  void resolveAll(SplittableRandom random) {
    String word = LedgerDuo.pick(random, RESOLUTIONS);
    Filter filter = filter(random);
    int limit = random.nextBoolean() ? 1 : 100;
    duo.say("resolve %d of %s as %s".formatted(limit, filter, word));
    List<ModelTask> meant = meant(filter, limit, ModelTask::parked);
    Map<Long, String> got =
        duo.rows.operator.resolveAll(
            word, filter.kind(), filter.channel(), filter.lastOutcome(), limit, "model");
    duo.agree(
        meant.stream()
            .map(t -> t.label + " " + (isLocked(t) ? "BUSY" : duo.model.resolve(t, word)))
            .toList(),
        got.entrySet().stream().map(e -> duo.label(e.getKey()) + " " + e.getValue()).toList());
  }

  void redriveAll(SplittableRandom random) {
    Filter filter = filter(random);
    int limit = random.nextBoolean() ? 1 : 100;
    duo.say("redrive %d of %s".formatted(limit, filter));
    List<ModelTask> meant = meant(filter, limit, t -> t.state == TaskState.QUARANTINED);
    Map<Long, String> got =
        duo.rows.operator.redriveAll(
            filter.kind(), filter.channel(), filter.lastOutcome(), limit, "model");
    duo.agree(
        meant.stream()
            .map(t -> t.label + " " + (isLocked(t) ? "BUSY" : t.redrive(t.attempt)))
            .toList(),
        got.entrySet().stream().map(e -> duo.label(e.getKey()) + " " + e.getValue()).toList());
  }

  private boolean isLocked(ModelTask t) {
    return duo.model.locks.tasks.contains(t);
  }

  private static Filter filter(SplittableRandom random) {
    return new Filter(
        random.nextInt(4) == 0 ? LedgerDuo.pick(random, LedgerDuo.KINDS).name() : null,
        random.nextInt(4) == 0 ? LedgerDuo.pick(random, LedgerDuo.CHANNELS).name() : null,
        random.nextInt(4) == 0
            ? LedgerDuo.pick(random, List.of("TIMEOUT", "LEASE_EXPIRED", "REFUSED", "FAILED"))
            : null);
  }

  private List<ModelTask> meant(Filter filter, int limit, Predicate<ModelTask> which) {
    return duo.model.tasks().stream()
        .filter(which)
        .filter(t -> filter.kind() == null || filter.kind().equals(t.intent.asked.kind()))
        .filter(t -> filter.channel() == null || filter.channel().equals(t.channel.name()))
        .filter(t -> filter.lastOutcome() == null || filter.lastOutcome().equals(t.lastOutcome()))
        .sorted((a, b) -> Long.compare(duo.id(a), duo.id(b)))
        .limit(limit)
        .toList();
  }

  void preference(SplittableRandom random) {
    Preference preference =
        new Preference(
            LedgerDuo.pick(random, LedgerDuo.TENANTS),
            LedgerDuo.SUBJECTS.get(random.nextInt(5) / 4),
            LedgerDuo.pick(random, List.copyOf(duo.model.channels.keySet())),
            "to:" + random.nextInt(10),
            random.nextBoolean(),
            random.nextBoolean() ? null : (Long) (1L + random.nextInt(4)));
    duo.say("set %s".formatted(preference));
    setPreference(preference);
  }

  void setPreference(Preference preference) {
    duo.agree(
        duo.model.setPreference(preference), duo.rows.operator.setPreference(preference, "model"));
  }

  void pause(SplittableRandom random) {
    String scope = LedgerDuo.pick(random, List.of("queue", "kind", "channel", "tenant"));
    String name =
        switch (scope) {
          case "queue" -> LedgerDuo.pick(random, LedgerDuo.QUEUES);
          case "kind" -> LedgerDuo.pick(random, LedgerDuo.KINDS).name();
          case "channel" -> LedgerDuo.pick(random, LedgerDuo.CHANNELS).name();
          default -> LedgerDuo.pick(random, LedgerDuo.TENANTS);
        };
    if (scope.equals("tenant") && !duo.model.budgets.knows(name)) {
      return; // refused: nobody knows the tenant
    }
    String line = scope + " " + name;
    if (random.nextInt(3) == 0) {
      duo.say("pause %s".formatted(line));
      duo.agree(
          duo.model.pauses.add(line),
          duo.rows.operator.pause(scope(scope), name, because("model")));
    } else {
      // more often than not, so that something goes on
      for (String paused : List.copyOf(duo.model.pauses)) {
        duo.say("resume %s".formatted(paused));
        String[] words = paused.split(" ", 2);
        duo.agree(
            duo.model.pauses.remove(paused),
            duo.rows.operator.resume(scope(words[0]), words[1], because("model")));
      }
      duo.agree(
          duo.model.pauses.remove(line),
          duo.rows.operator.resume(scope(scope), name, because("model")));
    }
  }

  private static Scope scope(String name) {
    return Scope.valueOf(name.toUpperCase(Locale.ROOT));
  }

  void retire(SplittableRandom random) {
    duo.say("retire");
    Forgotten got =
        random.nextBoolean()
            ? duo.rows.operator.retire(1_000, "model")
            : duo.rows.dispatcher.forget(1_000);
    duo.agree(duo.model.retention.retire(), got.intents() + " intents, " + got.tasks() + " tasks");
  }

  void applyDeltas() {
    duo.say("apply deltas");
    duo.rows.dispatcher.applyDeltas();
    duo.agree(0L, duo.rows.budgetDeltas());
  }

  private static KindDefinition redefined(SplittableRandom random) {
    KindDefinition kind = LedgerDuo.pick(random, LedgerDuo.KINDS);
    return new KindDefinition(
        kind.name(),
        kind.queue(),
        kind.routing(),
        kind.channels(),
        1 + random.nextInt(4),
        LedgerDuo.ticks(3 + random.nextInt(2)),
        kind.timeout(),
        LedgerDuo.ticks(random.nextInt(3)),
        kind.backoffCap(),
        0,
        LedgerDuo.pick(random, List.of(KindDefinition.Exhaustion.values())));
  }

  void redefine(SplittableRandom random) {
    KindDefinition kind = redefined(random);
    duo.say("define %s".formatted(kind));
    duo.rows.define(kind);
    duo.model.kinds.put(kind.name(), kind);
  }
}
