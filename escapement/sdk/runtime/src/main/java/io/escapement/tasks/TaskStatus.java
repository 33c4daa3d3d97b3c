package io.escapement.tasks;

import io.escapement.ledger.application.StoredRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * A task as the caller's transaction saw it.
 *
 * @param <T> the record of its kind
 */
public final class TaskStatus<T extends Record> {

  /** How far a task has come. */
  public enum State {
    /** It waits for its first attempt or for a retry. */
    SCHEDULED,
    /** An attempt is running. */
    RUNNING,
    /** A call to an external system may have been accepted. */
    UNKNOWN,
    /** Its tries are used up, or its payload can't be read. An operator can redrive it. */
    QUARANTINED,
    /** Its effect is committed. */
    DONE,
    /** It has failed permanently or has expired. */
    FAILED,
    /** It has no effect, even if its handler is still running. */
    CANCELLED
  }

  private final DeclaredKind<T> kind;
  private final String id;
  private final State state;
  private final StoredRequest stored;
  private final Duration shift;

  TaskStatus(DeclaredKind<T> kind, String id, State state, StoredRequest stored, Duration shift) {
    this.kind = kind;
    this.id = id;
    this.state = state;
    this.stored = stored;
    this.shift = shift;
  }

  public String id() {
    return id;
  }

  public State state() {
    return state;
  }

  /**
   * Reads the payload.
   *
   * @throws UnreadablePayloadException if it does not fit the record
   */
  public T task() {
    return kind.read(Objects.requireNonNullElse(stored.data(), new byte[0]));
  }

  /** When the next attempt is due; empty unless the task waits for one. */
  public Optional<Instant> dueAt() {
    return Optional.ofNullable(stored.dueAt()).map(due -> due.plus(shift));
  }

  /** How many attempts have begun, including snoozed ones. */
  public int attempts() {
    return stored.attempts();
  }

  /** Why the last failed attempt failed, also if a later one has succeeded. */
  public Optional<String> lastFailure() {
    return Optional.ofNullable(stored.failure());
  }

  public String tenant() {
    return stored.tenant();
  }

  public Optional<String> subject() {
    return Optional.ofNullable(stored.subject());
  }

  @Override
  public String toString() {
    return kind.name() + "/" + id + ": " + state + dueAt().map(due -> ", due " + due).orElse("");
  }
}
