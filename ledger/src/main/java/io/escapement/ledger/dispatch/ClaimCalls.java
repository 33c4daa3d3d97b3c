package io.escapement.ledger.dispatch;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.RequestAttribute;
import io.escapement.ledger.Sql;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.Texts;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The calls that lease tasks to a worker. */
public final class ClaimCalls {

  private record Row(
      String answer,
      @Nullable Long task,
      @Nullable String tenant,
      @Nullable TaskState state,
      @Nullable Instant dueAt,
      @Nullable ClaimedTask lease,
      @Nullable Route route,
      @Nullable Integer attempt,
      @Nullable Boolean lastChance,
      ClaimAnswer.Limited.@Nullable Scope scope,
      @Nullable Duration retry) {}

  /** The components of a {@link ClaimedTask}. */
  private static final String LEASE =
      """
      task_id, attempt, tenant, kind, channel, slot, action, uncertain, address, lease_micros,
      timeout_micros, due_at, claimed_at, tries_left, idempotency_key, namespace, event_id, subject,
      content_type, value, accepted_at,
      """
          + Arrays.stream(RequestAttribute.values())
              .map(RequestAttribute::key)
              .collect(Collectors.joining(", ", "array[", "]"));

  /** Selects {@link Row}s from the function that follows. */
  static final String ANSWERS =
      """
      select answer, task_id, tenant, state, due_at, %s,
        kind, channel, attempt, tries_left = 0, limit_scope, retry_micros
      from\s"""
          .formatted(LEASE);

  private static final String CLAIM =
      ANSWERS
          + "escapement.claim(p_owner => ?, p_kinds => ?, p_channels => ?, p_tasks => ?, p_max_lost => ?,"
          + " p_waiter => nullif(?, ''))";

  private static final String CLAIM_NEXT =
      ANSWERS + "escapement.internal_claim_next(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

  private static final List<String> REFUSALS =
      List.of("NOT_CLAIMABLE", "NOT_DUE", "PAUSED", "SUSPECT");

  private final Sql sql;

  ClaimCalls(Sql sql) {
    this.sql = sql;
  }

  /** Like the other {@code claim}, but dispatch limits reserve no permit for the caller. */
  public List<ClaimAnswer> claim(
      String owner, WorkFilter work, Collection<Long> tasks, int maxLost) {
    return claim(owner, work, tasks, maxLost, "");
  }

  /**
   * Claims due tasks. Returns one answer per task, in order. Under a limit, earlier tasks in the
   * list take precedence.
   *
   * @param owner unique to this claim, so that {@link #claimedBy} can find its tasks if the answer
   *     is lost
   * @param work what the worker can run; other tasks are not claimed
   * @param maxLost a task that has lost more leases in a row is a {@link ClaimAnswer.Suspect}
   * @param waiter the same in all claims of the caller, so that limits can keep a permit for it
   */
  public List<ClaimAnswer> claim(
      String owner, WorkFilter work, Collection<Long> tasks, int maxLost, String waiter) {
    Object kinds = Sql.array("text", work.kinds());
    Object channels = Sql.array("text", work.channels());
    Map<Long, ClaimAnswer> answers = new HashMap<>();
    answers(
            CLAIM,
            storable(owner),
            kinds,
            channels,
            Sql.array("int8", tasks),
            maxLost,
            storable(waiter))
        .forEach(answer -> answers.put(answer.task(), answer));
    return tasks.stream()
        .map(task -> answers.getOrDefault(task, new ClaimAnswer.NotVisible(task)))
        .toList();
  }

  /** Lets the ledger choose and claim tasks. The owner and the waiter are as in {@code claim}. */
  public NextClaim.Result claimNext(String owner, String waiter, NextClaim next) {
    Map<String, String> rooms = new HashMap<>();
    rooms.put("handlers", Integer.toString(next.room().handlers()));
    next.room().kinds().forEach((name, room) -> rooms.put("kind " + name, room.toString()));
    next.room().channels().forEach((name, room) -> rooms.put("channel " + name, room.toString()));
    List<LaneCursor> cursors = next.cursors();
    List<Row> rows =
        sql.list(
            Row.class,
            CLAIM_NEXT,
            storable(owner),
            storable(waiter),
            next.queue(),
            Sql.array("text", next.work().kinds()),
            Sql.array("text", next.work().channels()),
            Sql.array("text", next.room().external()),
            Sql.array("int4", next.slots()),
            Sql.array("text", next.anySlot()),
            next.room().tasks(),
            Sql.array("text", rooms.keySet()),
            Sql.array("text", rooms.values()),
            Sql.array("text", cursors.stream().map(LaneCursor::tenant).toList()),
            Sql.array("text", routeParts(cursors, Route::kind)),
            Sql.array("text", routeParts(cursors, Route::channel)),
            Sql.array("int8", cursors.stream().map(ClaimCalls::micros).toList()),
            Sql.array("int8", next.hinted()),
            Sql.array("int8", next.skipped()));
    // The first row has no task.
    Instant readUntil = Objects.requireNonNull(rows.removeFirst().dueAt());
    List<ClaimAnswer> answers = new ArrayList<>();
    List<NextClaim.Refusal> refusals = new ArrayList<>();
    List<NextClaim.More> more = new ArrayList<>();
    for (Row row : rows) {
      if (row.task() != null) {
        answers.add(answer(row));
        if (REFUSALS.contains(row.answer())) {
          refusals.add(
              new NextClaim.Refusal(
                  row.task(),
                  Objects.requireNonNull(row.tenant()),
                  Objects.requireNonNull(row.route())));
        }
      } else {
        LaneCursor cursor =
            new LaneCursor(
                Objects.requireNonNull(row.tenant()),
                row.route(),
                Objects.requireNonNull(row.dueAt()));
        more.add(new NextClaim.More(cursor, Objects.requireNonNullElse(row.attempt(), 1)));
      }
    }
    return new NextClaim.Result(answers, refusals, more, readUntil);
  }

  private static List<@Nullable String> routeParts(
      List<LaneCursor> cursors, Function<Route, String> part) {
    List<@Nullable String> parts = new ArrayList<>();
    for (LaneCursor cursor : cursors) {
      Route route = cursor.route();
      parts.add(route == null ? null : part.apply(route));
    }
    return parts;
  }

  private static long micros(LaneCursor cursor) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, cursor.since());
  }

  /**
   * The tasks that a claim has leased, for when its answer was lost. Those whose lease has expired
   * since are returned to the ledger as not started.
   *
   * @param age the claim was sent less than this time ago
   */
  public List<ClaimedTask> claimedBy(String owner, String queue, Duration age) {
    return sql.list(
        ClaimedTask.class,
        "select "
            + LEASE
            + " from escapement.repeat_claim(?, escapement.internal_tasks_of_claim(?, ?, ?))",
        storable(owner),
        storable(owner),
        queue,
        age.toMillis());
  }

  /** Whether a rate over all dispatchers applies to any of the tasks. */
  public boolean hasRate(Collection<Long> tasks) {
    return sql.one(
        Boolean.class, "select escapement.internal_has_rate(?)", Sql.array("int8", tasks));
  }

  /** Never cut, because owners may differ only at the end. */
  private static @Nullable String storable(String owner) {
    return Texts.storable(owner, Integer.MAX_VALUE);
  }

  List<ClaimAnswer> answers(String query, @Nullable Object... arguments) {
    return sql.list(Row.class, query, arguments).stream().map(ClaimCalls::answer).toList();
  }

  private static ClaimAnswer answer(Row row) {
    long task = Objects.requireNonNull(row.task());
    return switch (row.answer()) {
      case "CLAIMED" -> new ClaimAnswer.Claimed(Objects.requireNonNull(row.lease()));
      case "NOT_DUE" -> new ClaimAnswer.NotDue(task, Objects.requireNonNull(row.dueAt()));
      case "SETTLED" -> new ClaimAnswer.NotRun(task, Objects.requireNonNull(row.state()));
      case "SUSPECT" ->
          new ClaimAnswer.Suspect(
              task,
              Objects.requireNonNull(row.route()),
              Objects.requireNonNull(row.attempt()),
              Objects.requireNonNull(row.lastChance()));
      case "LIMITED" ->
          new ClaimAnswer.Limited(
              task,
              Objects.requireNonNull(row.tenant()),
              Objects.requireNonNull(row.route()),
              Objects.requireNonNull(row.dueAt()),
              Objects.requireNonNull(row.scope()),
              Objects.requireNonNull(row.retry()));
      case "PAUSED" -> new ClaimAnswer.Paused(task);
      case "NOT_CLAIMABLE" -> new ClaimAnswer.NotClaimable(task);
      case "NOT_VISIBLE" -> new ClaimAnswer.NotVisible(task);
      default -> throw new LedgerException("claim: unknown answer '" + row.answer() + "'");
    };
  }
}
