package io.escapement.ledger;

import static io.escapement.ledger.LedgerModel.NONE;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelCoverage.Case;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** A schedule of the {@link LedgerModel}. Each occurrence is the beginning of a tick. */
final class ModelSchedule {

  static final String SOURCE = "/s0";

  /** The time of tick 0 by the schedules' clock. */
  static final Instant START = Instant.parse("2100-01-01T00:00:00Z");

  /** The arguments of define_schedule() for occurrences every so many ticks from the first. */
  record Recurrence(String arguments, int every, int first) {}

  enum Missed {
    LATEST,
    NONE,
    ALL
  }

  record Definition(
      String kind,
      String tenant,
      @Nullable String subject,
      Recurrence recurrence,
      boolean overlaps,
      Missed missed) {}

  private final LedgerModel model;
  private final String name;
  private Definition definition;
  private boolean paused;
  private int skipped;

  /** The occurrences up to this tick are fired or dropped. */
  private long doneUntil;

  private @Nullable Asked predecessor;
  private long firedAt = NONE;

  ModelSchedule(LedgerModel model, String name, Definition definition) {
    this.model = model;
    this.name = name;
    this.definition = definition;
    this.doneUntil = model.now;
  }

  Definition definition() {
    return definition;
  }

  String redefine(Definition wanted) {
    if (wanted.equals(definition)) {
      return "UNCHANGED";
    }
    if (!wanted.recurrence.equals(definition.recurrence)) {
      doneUntil = model.now;
    }
    definition = wanted;
    return "CHANGED";
  }

  String pause() {
    String answer = paused ? "ALREADY_PAUSED" : "PAUSED";
    paused = true;
    return answer;
  }

  String resume() {
    if (!paused) {
      return "NOT_PAUSED";
    }
    paused = false;
    doneUntil = model.now;
    return "RESUMED";
  }

  /** The request of a run by hand, unless it is skipped. */
  Optional<Asked> run(String id) {
    return !definition.overlaps && isOutstanding()
        ? Optional.empty()
        : Optional.of(request(id, model.now, model.moment));
  }

  /** The request of the occurrence whose turn it is. It holds back the next one until decided. */
  Optional<Asked> fire() {
    List<Long> due =
        LongStream.rangeClosed(doneUntil + 1, model.now)
            .filter(t -> t % definition.recurrence.every == definition.recurrence.first)
            .filter(t -> t > model.now - LedgerModel.WINDOW_TICKS)
            .boxed()
            .toList();
    if (paused || due.isEmpty()) {
      return Optional.empty();
    }
    long tick = definition.missed == Missed.ALL ? due.getFirst() : due.getLast();
    boolean late = tick < model.now;
    if (late && definition.missed == Missed.NONE) {
      model.coverage.reach(Case.OCCURRENCE_MISSED);
      doneUntil = tick;
      return Optional.empty();
    }
    if (definition.overlaps ? !isUndecided() : !isOutstanding()) {
      doneUntil = tick;
      String id = name + "/" + START.plus(LedgerModel.TICK.multipliedBy(tick));
      return Optional.of(request(id, tick, 0));
    }
    // What is caught up with runs in turn.
    boolean backlog = definition.missed == Missed.ALL && (late || tick <= firedAt);
    if (!definition.overlaps && !backlog) {
      model.coverage.reach(Case.OCCURRENCE_SKIPPED);
      doneUntil = tick;
      skipped++;
    }
    return Optional.empty();
  }

  private Asked request(String id, long tick, int moment) {
    Definition d = definition;
    Asked asked =
        new Asked(SOURCE, id, d.tenant, d.kind, d.subject, "{}", tick, moment, tick, NONE, null);
    if (!isUndecided()) {
      predecessor = asked;
      firedAt = model.now;
    }
    return asked;
  }

  private boolean isUndecided() {
    Asked last = predecessor;
    return last != null && model.enqueued.values().stream().anyMatch(a -> a.isNamed(last.name()));
  }

  private boolean isOutstanding() {
    LedgerModel.Intent last =
        predecessor == null ? null : model.intents.get(model.key(predecessor));
    return isUndecided() || (last != null && !last.tasks.stream().allMatch(ModelTask::ended));
  }

  String line() {
    return "schedule %s %s skipped %d last %s"
        .formatted(
            name,
            paused ? "paused" : "active",
            skipped,
            predecessor == null ? "-" : predecessor.id());
  }
}
