package io.escapement.tasks;

import io.escapement.api.Task;
import io.escapement.config.Config;
import io.escapement.ledger.Limits;
import io.escapement.ledger.Texts;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.KindDeclaration;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record with {@link TaskKind}, together with an application's defaults and codec. Immutable.
 *
 * @param <T> the record
 */
public final class DeclaredKind<T extends Record> {

  private final Class<T> type;
  private final PayloadCodec codec;
  private final KindDeclaration declaration;

  DeclaredKind(Class<T> type, PayloadCodec codec, String source, String defaultQueue) {
    this.type = type;
    this.codec = codec;
    TaskKind kind = type.getAnnotation(TaskKind.class);
    if (kind == null) {
      throw new IllegalArgumentException(
          "%s names no kind; annotate the record with @TaskKind(\"NAME\")"
              .formatted(type.getName()));
    }
    try {
      declaration =
          new KindDeclaration(
              source,
              checkedName(kind.value()),
              kind.queue().isEmpty() ? defaultQueue : Arguments.queue(kind.queue()),
              kind.channel().isEmpty() ? "local" : kind.channel(),
              checkedAttempts(kind.maxAttempts()),
              time("lease", kind.lease()),
              time("timeout", kind.timeout()),
              time("backoff", kind.backoff()),
              time("maxBackoff", kind.maxBackoff()));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "@TaskKind of " + type.getName() + ": " + e.getMessage(), e);
    }
  }

  private static String checkedName(String name) {
    Arguments.text("name", name, Limits.KIND_BYTES);
    // The event id is KIND/ID, and a grant ends a prefix with an asterisk.
    if (name.contains("/") || name.contains("*") || name.startsWith("escapement.")) {
      throw new IllegalArgumentException(
          "the name must not contain / or *, nor begin with escapement.; choose another");
    }
    return name;
  }

  private static @Nullable Integer checkedAttempts(int attempts) {
    if (attempts < 0 || attempts > Limits.MAX_ATTEMPTS) {
      throw new IllegalArgumentException("maxAttempts must be from 1 to " + Limits.MAX_ATTEMPTS);
    }
    return attempts == 0 ? null : attempts;
  }

  private static @Nullable Duration time(String attribute, String text) {
    try {
      return text.isEmpty() ? null : Config.parseTime(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(attribute + " is '" + text + "'; " + e.getMessage(), e);
    }
  }

  public String name() {
    return declaration.name();
  }

  public Class<T> type() {
    return type;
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
   * Creates the kind in the ledger, or applies changes of the code. A dispatcher does this when it
   * starts; call it if tasks are scheduled before that. Declare only kinds that this application
   * runs. Use autocommit: a change locks the table of kinds until the commit.
   *
   * @return the queues in which its tasks can wait
   * @throws TaskException if the kind is invalid, or is missing and the login may not create it
   */
  public List<String> declare(Connection connection) {
    try {
      return ApplicationCalls.declare(connection, declaration).queues();
    } catch (SQLException e) {
      throw new TaskException("can't declare " + this + ": " + ApplicationCalls.explain(e), e);
    }
  }

  @Override
  public String toString() {
    return name() + " (" + type.getName() + ")";
  }
}
