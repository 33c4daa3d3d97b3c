package io.escapement.tasks;

import io.escapement.ledger.application.ScheduleDeclaration;
import io.escapement.ledger.application.StoredSchedule;
import java.time.Instant;
import java.util.Optional;

/** A schedule as the caller's transaction saw it. */
public final class ScheduleStatus {

  private final String name;
  private final StoredSchedule stored;

  ScheduleStatus(String name, StoredSchedule stored) {
    this.name = name;
    this.stored = stored;
  }

  public String name() {
    return name;
  }

  /** The name of the kind of its tasks. */
  public String kind() {
    return stored.kind();
  }

  public Recurrence recurrence() {
    ScheduleDeclaration declaration = stored.declaration();
    return new Recurrence(
        declaration.times(),
        Overlap.valueOf(declaration.overlap()),
        Missed.valueOf(declaration.missed()),
        declaration.tenant(),
        stored.subject());
  }

  public boolean isPaused() {
    return stored.state().equals("PAUSED");
  }

  /** The next occurrence; empty while it is paused. */
  public Optional<Instant> nextAt() {
    return Optional.ofNullable(stored.nextAt());
  }

  /** How many occurrences {@link Overlap#SKIP} has skipped. */
  public long skipped() {
    return stored.skipped();
  }

  @Override
  public String toString() {
    return name + ": " + recurrence() + ", " + stored.state();
  }
}
