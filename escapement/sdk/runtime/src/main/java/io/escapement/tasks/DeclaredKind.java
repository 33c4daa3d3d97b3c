package io.escapement.tasks;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.ledger.Limits;
import io.escapement.ledger.Texts;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.DeclareAnswer;
import io.escapement.ledger.application.KindCalls;
import io.escapement.ledger.application.KindDeclaration;
import io.escapement.ledger.application.KindOverride;
import io.escapement.ledger.application.KindQueue;
import io.escapement.ledger.application.ScheduleCalls;
import io.escapement.ledger.application.ScheduleDeclaration;
import java.io.IOException;
import java.lang.reflect.Type;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A record with {@link TaskKind}, together with an application's defaults, codec and schedule for
 * it. Thread-safe.
 *
 * @param <T> the record
 */
public final class DeclaredKind<T extends Record> {

  private static final Logger LOG = LoggerFactory.getLogger(DeclaredKind.class);

  final Payloads<T> payloads;
  private final Class<T> type;
  private final List<String> formerNames;
  private final PayloadCodec codec;
  private final KindDeclaration declaration;
  private final @Nullable ScheduleDeclaration schedule;

  DeclaredKind(
      Class<T> type,
      @Nullable Type handledAs,
      PayloadCodec codec,
      String source,
      String defaultQueue,
      @Nullable ScheduleDeclaration schedule) {
    this.type = type;
    this.codec = codec;
    this.payloads = new Payloads<>(type, handledAs, codec);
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
      formerNames = KindAttributes.formerNames(kind, schedule != null);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "@TaskKind of " + type.getName() + ": " + e.getMessage(), e);
    }
  }

  public String name() {
    return declaration.name();
  }

  /** See {@link TaskKind#formerNames}. */
  public List<String> formerNames() {
    return formerNames;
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
    return payloads.read(data);
  }

  /** Borrows a connection only if the record does not arrive as it is. */
  byte[] write(Record task, ConnectionLender lender) {
    BooleanSupplier isReadElsewhere =
        () ->
            BorrowedCall.run(
                lender,
                "look up the kind " + name(),
                on -> KindCalls.isReadElsewhere(on, source(), name()));
    return payloads.write(task, isReadElsewhere);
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
      List<KindQueue> before = KindCalls.queues(connection, names());
      Set<String> queues = new TreeSet<>(declare(connection, name(), schedule, before));
      for (KindQueue old : before) {
        queues.add(old.queue());
        if (old.current() && !old.retired() && !old.kind().equals(name())) {
          queues.addAll(declare(connection, old.kind(), null, before));
        }
      }
      return List.copyOf(queues);
    } catch (SQLException e) {
      throw new TaskException("can't declare " + this + ": " + ApplicationCalls.explain(e), e);
    }
  }

  private List<String> declare(
      Connection connection,
      String name,
      @Nullable ScheduleDeclaration times,
      List<KindQueue> before)
      throws SQLException {
    DeclareAnswer answer =
        ApplicationCalls.declare(
            connection,
            declaration.withName(name),
            Objects.requireNonNullElse(times, ScheduleDeclaration.NONE));
    for (KindQueue old : before) {
      if (old.kind().equals(name) && old.current() && !old.queue().equals(answer.queue())) {
        LOG.warn(
            "this start has moved the kind {} from the queue {} to {}, for all instances",
            name,
            old.queue(),
            answer.queue());
      }
    }
    return answer.queues();
  }

  /** The present name, and then the former ones. */
  List<String> names() {
    return Stream.concat(Stream.of(name()), formerNames.stream()).toList();
  }

  @Override
  public String toString() {
    return name() + " (" + type.getName() + ")";
  }
}
