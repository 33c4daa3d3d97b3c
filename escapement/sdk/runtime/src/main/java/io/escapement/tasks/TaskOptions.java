package io.escapement.tasks;

import io.escapement.ledger.Limits;
import io.escapement.ledger.application.LedgerTime;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The id of a task, and when it is due: {@code id(17).in(ofMinutes(30))}. Immutable. */
public final class TaskOptions {

  private static final TaskOptions NEW_ID =
      new TaskOptions(null, LedgerTime.NONE, LedgerTime.NONE, null, null, false);

  final @Nullable String id;
  final LedgerTime due;
  final LedgerTime expires;
  final @Nullable String tenant;
  final @Nullable String subject;
  final boolean replaces;

  private TaskOptions(
      @Nullable String id,
      LedgerTime due,
      LedgerTime expires,
      @Nullable String tenant,
      @Nullable String subject,
      boolean replaces) {
    this.replaces = replaces;
    this.id = id;
    this.due = due;
    this.expires = expires;
    this.tenant = tenant;
    this.subject = subject;
  }

  /**
   * A task with your own id, due now. The id makes a repeated call harmless, and finds the task
   * later.
   *
   * @param id a string, a whole number, a UUID or an enum constant
   */
  public static TaskOptions id(Object id) {
    return new TaskOptions(Arguments.id(id), LedgerTime.NONE, LedgerTime.NONE, null, null, false);
  }

  /** A task with a random id, due now. Each call of {@code schedule} draws another id. */
  public static TaskOptions newId() {
    return NEW_ID;
  }

  /** Due after a delay from the call of {@code schedule}, by the database's clock. */
  public TaskOptions in(Duration delay) {
    return new TaskOptions(id, Arguments.time(delay), expires, tenant, subject, replaces);
  }

  /** Due at a time; a past time means now. */
  public TaskOptions at(Instant dueAt) {
    return new TaskOptions(id, Arguments.time(dueAt), expires, tenant, subject, replaces);
  }

  /** No attempt starts later than this after the due time; the task then fails. */
  public TaskOptions expiresAfter(Duration afterDue) {
    return new TaskOptions(id, due, Arguments.time(afterDue), tenant, subject, replaces);
  }

  /** No attempt starts after this time; the task then fails. */
  public TaskOptions expiresAt(Instant expiresAt) {
    return new TaskOptions(id, due, Arguments.time(expiresAt), tenant, subject, replaces);
  }

  /** The tenant whose budget and share of the workers the task uses. */
  public TaskOptions tenant(String tenant) {
    return new TaskOptions(
        id, due, expires, Arguments.text("tenant", tenant, Limits.TENANT_BYTES), subject, replaces);
  }

  /**
   * What the task is about, for handlers, channels and {@linkplain TaskQuery#subject lists}: the
   * CloudEvent's {@code subject}.
   */
  public TaskOptions subject(String subject) {
    return new TaskOptions(
        id,
        due,
        expires,
        tenant,
        Arguments.text("subject", subject, Limits.SUBJECT_BYTES),
        replaces);
  }

  /**
   * The key by which a kind with a {@link KeyMode} orders or replaces its tasks. It is stored as
   * the {@link #subject}, so set only one of the two.
   *
   * @param key a string, a whole number, a UUID or an enum constant
   */
  public TaskOptions key(Object key) {
    return new TaskOptions(id, due, expires, tenant, Arguments.key(key), replaces);
  }

  /**
   * Replacing is an option, so that it works with implementations of {@link Tasks} that delegate.
   */
  TaskOptions replacing() {
    if (id == null) {
      throw new IllegalArgumentException(
          "replace needs an id; pass TaskOptions.id(…), or call schedule");
    }
    return new TaskOptions(id, due, expires, tenant, subject, true);
  }
}
