package io.escapement.tasks;

import io.escapement.ledger.application.StoredRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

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

  private final @Nullable DeclaredKind<? extends T> kind;
  private final String id;
  private final State state;
  private final StoredRequest stored;
  private final Duration shift;

  TaskStatus(
      @Nullable DeclaredKind<? extends T> kind, String id, StoredRequest stored, Duration shift) {
    this.kind = kind;
    this.id = id;
    this.state = stateOf(stored);
    this.stored = stored;
    this.shift = shift;
  }

  static State stateOf(StoredRequest stored) {
    return stored.state().equals("NEW") ? State.SCHEDULED : State.valueOf(stored.state());
  }

  public String id() {
    return id;
  }

  /** The name of the kind under which the task is stored. */
  public String kind() {
    return stored.kind();
  }

  /**
   * The record of its kind, as {@code cancel} and {@code find} take it. It is empty only in a list
   * of all kinds that has {@linkplain TaskQuery#readAs no record} for this one.
   */
  public Optional<Class<? extends T>> type() {
    return kind == null ? Optional.empty() : Optional.of(kind.type());
  }

  public State state() {
    return state;
  }

  /**
   * Reads the payload.
   *
   * @throws UnreadablePayloadException if it does not fit the record
   * @throws IllegalStateException if it has no {@link #type}
   */
  public T task() {
    if (kind == null) {
      throw new IllegalStateException(
          "the list has no record for the kind %s; pass it to TaskQuery.readAs, or check type()"
              .formatted(kind()));
    }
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
    return kind() + "/" + id + ": " + state + dueAt().map(due -> ", due " + due).orElse("");
  }
}
