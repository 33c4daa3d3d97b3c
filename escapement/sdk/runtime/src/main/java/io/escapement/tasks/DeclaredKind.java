package io.escapement.tasks;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.ledger.Limits;
import io.escapement.ledger.Texts;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.KindDeclaration;
import io.escapement.ledger.application.KindOverride;
import io.escapement.ledger.application.ScheduleCalls;
import io.escapement.ledger.application.ScheduleDeclaration;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A record with {@link TaskKind}, together with an application's defaults, codec and schedule for
 * it. Immutable.
 *
 * @param <T> the record
 */
public final class DeclaredKind<T extends Record> {

  private final Class<T> type;
  private final PayloadCodec codec;
  private final KindDeclaration declaration;
  private final @Nullable ScheduleDeclaration schedule;

  DeclaredKind(
      Class<T> type,
      PayloadCodec codec,
      String source,
      String defaultQueue,
      @Nullable ScheduleDeclaration schedule) {
    this.type = type;
    this.codec = codec;
    this.schedule = schedule;
    TaskKind kind = type.getAnnotation(TaskKind.class);
    if (kind == null) {
      throw new IllegalArgumentException(
          "%s names no kind; annotate the record with @TaskKind(\"NAME\")"
              .formatted(type.getName()));
    }
    try {
      KindDeclaration annotated = KindAttributes.read(kind, source, defaultQueue);
      declaration = codec instanceof KindOverride builtIn ? builtIn.override(annotated) : annotated;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "@TaskKind of " + type.getName() + ": " + e.getMessage(), e);
    }
  }

  public String name() {
    return declaration.name();
  }

  public Class<T> type() {
    return type;
  }

  /** The source of the application. */
  public String source() {
    return declaration.source();
  }

  /** Whether the code gives it a schedule. */
  public boolean isRecurring() {
    return schedule != null;
  }

  /** The channel in the code; {@code local} if a handler runs the tasks. */
  public String channel() {
    return declaration.channel();
  }

  /**
   * Reads the payload of a task.
   *
   * @throws UnreadablePayloadException with the reason for {@code HandlerResult.poisoned}
   */
  public T read(Task task) {
    return read(task.data());
  }

  T read(byte[] data) {
    if (data.length == 0) {
      throw new UnreadablePayloadException(type, "it is empty", null);
    }
    T task;
    try {
      task = codec.read(data, type);
    } catch (IOException | RuntimeException e) {
      throw new UnreadablePayloadException(type, Texts.oneLine(e), e);
    }
    if (task == null) {
      throw new UnreadablePayloadException(type, "it is null", null);
    }
    return task;
  }

  byte[] write(Record task) {
    try {
      return codec.write(task);
    } catch (IOException | RuntimeException e) {
      throw new IllegalArgumentException(
          type.getName() + " can't be written as JSON: " + Texts.oneLine(e), e);
    }
  }

  /**
   * Completes a task with a value as its result, written as JSON. If that fails or gives more than
   * 256 KiB, the task is {@linkplain HandlerResult#poisoned poisoned} instead.
   *
   * @param value null for no result; a {@link HandlerResult} is returned as it is
   */
  public HandlerResult result(@Nullable Object value) {
    if (value instanceof HandlerResult given) {
      return given;
    }
    if (value == null) {
      return HandlerResult.done(null);
    }
    byte[] json;
    try {
      json = codec.writeResult(value);
    } catch (IOException | RuntimeException e) {
      return HandlerResult.poisoned("the result can't be written as JSON: " + Texts.oneLine(e));
    }
    return json.length <= Limits.RESULT_BYTES
        ? HandlerResult.done(json)
        : HandlerResult.poisoned(
            "the result has %d bytes, and the limit is %d; store it elsewhere, and return its id"
                .formatted(json.length, Limits.RESULT_BYTES));
  }

  <R> Optional<R> readResult(byte @Nullable [] json, Class<R> as) {
    try {
      return json == null ? Optional.empty() : Optional.ofNullable(codec.readResult(json, as));
    } catch (IOException | RuntimeException e) {
      throw new TaskException(
          "the result can't be read as " + as.getName() + ": " + Texts.oneLine(e), e);
    }
  }

  /**
   * Creates the kind in the ledger with its limit and its schedule, or applies changes of the code.
   * A dispatcher does this when it starts; call it if tasks are scheduled before that. Declare only
   * kinds that this application runs. Use autocommit: a change locks the table of kinds until the
   * commit.
   *
   * @return the queues in which its tasks can wait
   * @throws TaskException if the kind is invalid, or is missing and the login may not create it
   * @throws IllegalArgumentException if the ledger finds the times of the schedule invalid
   */
  public List<String> declare(Connection connection) {
    try {
      // Check the schedule separately: it is the only mistake that can't be repaired in the ledger.
      String fault = schedule == null ? null : ScheduleCalls.fault(connection, schedule.times());
      if (fault != null) {
        throw new IllegalArgumentException("the schedule of " + name() + " is invalid: " + fault);
      }
      return ApplicationCalls.declare(
              connection,
              declaration,
              Objects.requireNonNullElse(schedule, ScheduleDeclaration.NONE))
          .queues();
    } catch (SQLException e) {
      throw new TaskException("can't declare " + this + ": " + ApplicationCalls.explain(e), e);
    }
  }

  @Override
  public String toString() {
    return name() + " (" + type.getName() + ")";
  }
}
