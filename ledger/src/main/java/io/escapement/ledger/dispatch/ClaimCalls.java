package io.escapement.ledger.dispatch;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Prelude;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The calls that lease tasks to a worker. */
public final class ClaimCalls {

  private record Refusal(
      long task,
      String reason,
      @Nullable TaskState state,
      @Nullable String tenant,
      @Nullable Route route,
      @Nullable Instant dueAt,
      @Nullable Integer lostLeases,
      @Nullable Boolean lastChance,
      ClaimAnswer.Limited.@Nullable Scope scope,
      @Nullable Duration retry,
      @Nullable Integer slot) {}

  private record TaskRow(@Nullable ClaimedTask lease, @Nullable Refusal refusal) {}

  private record ClaimRow(
      @Nullable ClaimedTask lease,
      @Nullable Refusal refusal,
      NextClaim.@Nullable Backlog backlog,
      NextClaim.@Nullable Progress progress) {}

  private static final Logger LOG = LoggerFactory.getLogger(ClaimCalls.class);

  /** The components of a {@link ClaimedTask}, from a column {@code leased}. */
  private static final String LEASE =
      attributes(
              "leased",
              """
              task_id attempt tenant kind channel slot action uncertain address lease_micros
              timeout_micros due_at claimed_at tries_left idempotency_key namespace event_id subject
              content_type value accepted_at""")
          + Arrays.stream(RequestAttribute.values())
              .map(attribute -> attributes("leased", attribute.key()))
              .collect(Collectors.joining(", ", ", array[", "]"));

  private static final String TASK_ROW =
      String.join(
          ", ",
          LEASE,
          attributes("refused", "task_id reason state tenant kind channel due_at lost_leases"),
          "(refused).spare_tries = 0",
          attributes("refused", "limit_scope retry_micros slot"));

  private static final String CLAIM_TASKS =
      "select " + TASK_ROW + " from escapement.internal_claim_tasks(?, nullif(?, ''), ?, ?, ?, ?)";

  private static final String CLAIM_NEXT =
      """
      select %s, %s, (progress).cursor::text, %s
      from escapement.internal_claim(?, ?, ?, ?, ?, ?, (?, ?, ?, ?, ?, ?, null, null)::escapement.claim_room,
        ?::text::escapement.claim_cursor, ?, ?, ?, ?, ?, p_requests => nullif(?, 0))"""
          .formatted(
              TASK_ROW,
              attributes("backlog", "tenant kind channel limit_scope wait_micros"),
              attributes("progress", "read_until search_micros"));

  private static final String REPEAT_CLAIM =
      "select %s from escapement.internal_repeat_claim(?, escapement.internal_tasks_of_claim(?, ?, ?)) leased"
          .formatted(LEASE);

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
    Map<Long, ClaimAnswer> answers = new HashMap<>();
    for (TaskRow row :
        sql.list(
            TaskRow.class,
            CLAIM_TASKS,
            storable(owner),
            storable(waiter),
            Sql.array("int8", tasks),
            Sql.array("text", work.kinds()),
            Sql.array("text", work.channels()),
            maxLost)) {
      ClaimAnswer answer = answer(row.lease(), row.refusal());
      answers.put(answer.task(), answer);
    }
    return tasks.stream()
        .map(task -> answers.getOrDefault(task, new ClaimAnswer.NotVisible(task)))
        .toList();
  }

  /** Lets the ledger choose and claim tasks. The owner and the waiter are as in {@code claim}. */
  public NextClaim.Result claimNext(String owner, String waiter, NextClaim next) {
    if (next.admission() != null) {
      try {
        return claimNext(owner, waiter, next, next.admission());
      } catch (LedgerException e) {
        if (!e.isRolledBack()) {
          throw e;
        }
        next.admission().rolledBack();
        LOG.debug("the admission is left to ingest", e);
      }
    }
    return claimNext(owner, waiter, next, null);
  }

  private NextClaim.Result claimNext(
      String owner, String waiter, NextClaim next, @Nullable Prelude first) {
    ClaimRoom room = next.room();
    List<ClaimRow> rows =
        sql.listAfter(
            first,
            ClaimRow.class,
            CLAIM_NEXT,
            storable(owner),
            storable(waiter),
            next.queue(),
            Sql.array("text", next.work().kinds()),
            Sql.array("text", next.work().channels()),
            Sql.array("text", room.external()),
            room.tasks(),
            room.handlers(),
            Sql.array("text", room.kinds().keySet()),
            Sql.array("int4", room.kinds().values()),
            Sql.array("text", room.channels().keySet()),
            Sql.array("int4", room.channels().values()),
            next.cursor(),
            next.search(),
            Sql.array("int8", next.hinted()),
            Sql.array("text", next.tenants().keySet()),
            Sql.array("int8", next.tenants().values().stream().map(ClaimCalls::micros).toList()),
            Sql.array("text", next.ended()),
            next.requestsFrom());
    NextClaim.Progress progress = Objects.requireNonNull(rows.removeLast().progress());
    List<ClaimAnswer> answers = new ArrayList<>();
    List<NextClaim.Backlog> backlog = new ArrayList<>();
    for (ClaimRow row : rows) {
      if (row.backlog() != null) {
        backlog.add(row.backlog());
      } else {
        answers.add(answer(row.lease(), row.refusal()));
      }
    }
    return new NextClaim.Result(answers, backlog, progress);
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  /**
   * The tasks that a claim has leased, for when its answer was lost. Those whose lease has expired
   * since are returned to the ledger as not started.
   *
   * @param age the claim was sent less than this time ago
   */
  public List<ClaimedTask> claimedBy(String owner, String queue, Duration age) {
    return sql.list(
        ClaimedTask.class, REPEAT_CLAIM, storable(owner), storable(owner), queue, age.toMillis());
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

  /** Selects some attributes of a composite column. */
  private static String attributes(String column, String names) {
    return names.replaceAll("\\s+", ", ").replaceAll("\\w+", "(" + column + ").$0");
  }

  private static ClaimAnswer answer(@Nullable ClaimedTask lease, @Nullable Refusal refusal) {
    if (lease != null) {
      return new ClaimAnswer.Claimed(lease);
    }
    Refusal row = Objects.requireNonNull(refusal);
    long task = row.task();
    return switch (row.reason()) {
      case "NOT_DUE" ->
          new ClaimAnswer.NotDue(
              task,
              Objects.requireNonNull(row.dueAt()),
              Objects.requireNonNull(row.tenant()),
              Objects.requireNonNull(row.slot()));
      case "SETTLED" -> new ClaimAnswer.NotRun(task, Objects.requireNonNull(row.state()));
      case "SUSPECT" ->
          new ClaimAnswer.Suspect(
              task,
              Objects.requireNonNull(row.route()),
              Objects.requireNonNull(row.lostLeases()),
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
      default -> throw new LedgerException("claim: unknown answer '" + row.reason() + "'");
    };
  }
}
