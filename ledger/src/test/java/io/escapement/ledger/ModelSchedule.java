package io.escapement.ledger;

import static io.escapement.ledger.LedgerModel.NONE;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.LedgerModel.Undecided;
import io.escapement.ledger.ModelCoverage.Case;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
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

  /** The latest occurrence that was fired. */
  private long lastAt = NONE;

  /** Whether the next occurrence has had to wait for its predecessor. */
  private boolean waited;

  private String lastId = "-";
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
      skipUntil(model.now);
    }
    definition = wanted;
    waited = false;
    return "CHANGED";
  }

  String pause() {
    String answer = paused ? "ALREADY_PAUSED" : "PAUSED";
    skipUntil(model.now);
    waited = false;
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
    return !definition.overlaps && (isUndecided() || !outstanding().isEmpty())
        ? Optional.empty()
        : Optional.of(request(id, model.now, model.moment, model.now));
  }

  /** The request of the occurrence whose turn it is. It holds back the next one until decided. */
  Optional<Asked> fire() {
    if (name.equals(model.locks.schedule)) {
      return Optional.empty();
    }
    if (definition.missed == Missed.ALL) {
      skipUntil(model.now - LedgerModel.WINDOW_TICKS);
    } else if (!owed().isEmpty()) {
      skipUntil(owed().getLast() - 1);
    }
    long position = dropMissed();
    if (owed().isEmpty()) {
      return Optional.empty();
    }
    long tick = owed().getFirst();
    if (tick < model.now && definition.missed == Missed.NONE) {
      model.coverage.reach(Case.OCCURRENCE_MISSED);
      skipUntil(tick);
      return Optional.empty();
    }
    List<ModelTask> before = definition.overlaps ? List.of() : outstanding();
    boolean unstarted = isUndecided() || !before.isEmpty();
    boolean started =
        before.stream()
            .anyMatch(
                t ->
                    t.attempt > 0
                        && (t.state == TaskState.CLAIMED
                            ? t.leaseUntil > model.now
                            : t.due == NONE || t.due > model.now));
    // What is caught up with runs in turn.
    boolean backlog =
        definition.missed == Missed.ALL && (waited || tick < model.now || tick <= firedAt);
    waited = started ? backlog : unstarted;
    if (waited) {
      return Optional.empty();
    }
    if (started) {
      model.coverage.reach(Case.OCCURRENCE_SKIPPED);
      skipUntil(tick);
      return Optional.empty();
    }
    model.coverage.reachIf(model.locks.open, Case.FIRED_BESIDE_A_TRANSACTION);
    model.coverage.reachIf(
        !definition.overlaps
            && model.tasksOf(SOURCE + "|" + lastId).stream()
                .anyMatch(t -> t.state == TaskState.QUARANTINED),
        Case.FIRED_BESIDE_A_QUARANTINED_OCCURRENCE);
    doneUntil = tick;
    lastAt = tick;
    return Optional.of(request(idAt(tick), tick, 0, Math.min(position, tick)));
  }

  /** The occurrences that are due, and neither fired nor dropped. */
  private List<Long> owed() {
    return LongStream.rangeClosed(doneUntil + 1, model.now)
        .filter(t -> !paused && t % definition.recurrence.every == definition.recurrence.first)
        .boxed()
        .toList();
  }

  /** Whatever is dropped is counted. */
  private void skipUntil(long tick) {
    skipped += (int) owed().stream().filter(t -> t <= tick).count();
    doneUntil = Math.max(doneUntil, tick);
  }

  /** Drops the missed occurrences. Returns their first due time, which the next one gets. */
  private long dropMissed() {
    List<Undecided> requests =
        undecided().filter(e -> e.retryOf == null && isStale(e.asked)).toList();
    List<ModelTask> tasks = outstanding().stream().filter(this::isMissed).toList();
    long position =
        Stream.concat(requests.stream().map(e -> e.asked.due()), tasks.stream().map(t -> t.due))
            .filter(due -> due != NONE)
            .reduce(model.now, Math::min);
    skipped += requests.size() + (int) tasks.stream().map(t -> t.intent).distinct().count();
    model.enqueued.values().removeAll(requests);
    model.coverage.reachIf(!tasks.isEmpty(), Case.UNSTARTED_OCCURRENCE_DROPPED);
    tasks.forEach(t -> t.drop("MISSED"));
    return position;
  }

  private boolean isStale(Asked a) {
    return a.id().matches(".*:..Z")
        && switch (definition.missed) {
          case ALL -> false;
          case LATEST -> !owed().isEmpty();
          case NONE -> !owed().isEmpty() || (lastAt != NONE && lastAt < model.now);
        };
  }

  /** Under LATEST, the first occurrence keeps its position before other tasks of its key. */
  private boolean isMissed(ModelTask t) {
    return t.state == TaskState.SCHEDULED
        && !t.snoozed
        && t.attempts.stream().allMatch(a -> a.outcome.equals("RELEASED"))
        && t.intent.retried.isEmpty()
        && isStale(t.intent.asked)
        && (definition.missed == Missed.NONE
            || !model.keys.hasFollowers(t)
            || outstanding().stream().anyMatch(o -> o.attempt == 0 && model.keys.precedes(o, t)));
  }

  /** Whether a due task must not start: it is missed, or would overlap another. */
  boolean holds(ModelTask t) {
    if (!name.equals(t.intent.schedule)) {
      return false;
    }
    boolean overlaps =
        !definition.overlaps && outstanding().stream().anyMatch(other -> precedes(other, t));
    model.coverage.reachIf(overlaps, Case.OVERLAP_PREVENTED);
    return overlaps || isMissed(t);
  }

  private static boolean precedes(ModelTask other, ModelTask t) {
    boolean earlier = other.due < t.due || (other.due == t.due && other.position < t.position);
    return !other.intent.equals(t.intent)
        && (other.state == TaskState.CLAIMED || (other.waits() && earlier));
  }

  private String idAt(long tick) {
    return name + "/" + START.plus(LedgerModel.TICK.multipliedBy(tick));
  }

  private Asked request(String id, long tick, int moment, long due) {
    Definition d = definition;
    lastId = id;
    firedAt = model.now;
    return new Asked(SOURCE, id, d.tenant, d.kind, d.subject, "{}", tick, moment, due, NONE, null);
  }

  private Stream<Undecided> undecided() {
    return model.enqueued.values().stream().filter(e -> name.equals(e.schedule) && !e.cancelled);
  }

  private boolean isUndecided() {
    return undecided().findAny().isPresent();
  }

  /** Its tasks, also those of a deleted schedule of its name, unless they wait for an operator. */
  private List<ModelTask> outstanding() {
    return model.tasks().stream()
        .filter(t -> name.equals(t.intent.schedule) && (t.pending() || t.runs()))
        .toList();
  }

  String line() {
    return "schedule %s %s skipped %d last %s"
        .formatted(name, paused ? "paused" : "active", skipped, lastId);
  }
}
