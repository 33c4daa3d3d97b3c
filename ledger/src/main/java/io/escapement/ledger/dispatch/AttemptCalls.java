package io.escapement.ledger.dispatch;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Limits;
import io.escapement.ledger.Sql;
import io.escapement.ledger.TaskState;
import io.escapement.ledger.Texts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The calls about claimed tasks: they store the results of attempts and renew leases. */
public final class AttemptCalls {

  private record ObserveRow(
      String answer,
      @Nullable TaskState state,
      @Nullable Instant dueAt,
      @Nullable String outcome) {}

  private record RenewRow(String answer, @Nullable Duration left) {}

  private record NoteRow(@Nullable String note) {}

  private static final String OBSERVE =
      """
      select answer, state, due_at, outcome
      from escapement.observe(%s, p_seen => ?, p_details => ?, p_effects => ?, p_message_ids => ?,
        p_retry_after_micros => ?, p_wait => false)"""
          .formatted(LeaseKey.SQL);

  private static final String RENEW =
      "select answer, left_micros from escapement.renew(" + LeaseKey.SQL + ")";

  private static final String NOTES =
      "select note from escapement.internal_timeout_notes(" + LeaseKey.SQL + ") note";

  private static final String NOTE_TRANSACTIONS =
      "select true from escapement.internal_note_transactions("
          + LeaseKey.SQL
          + ", ?::timestamptz[])";

  private final Sql sql;

  AttemptCalls(Sql sql) {
    this.sql = sql;
  }

  /**
   * Ends attempts in one transaction. Returns one answer per observation, in order. Does not wait
   * for tasks that another transaction has locked: they are {@link ObserveAnswer.Busy}.
   */
  public List<ObserveAnswer> observe(List<Observation> observations) {
    Set<Long> tasks = new HashSet<>();
    for (Observation observation : observations) {
      if (!tasks.add(observation.task())) {
        throw new IllegalArgumentException("task " + observation.task() + " twice in one batch");
      }
    }
    List<ObserveRow> rows = sql.list(ObserveRow.class, OBSERVE, arguments(observations));
    return IntStream.range(0, rows.size())
        .mapToObj(i -> answer(observations.get(i), rows.get(i)))
        .toList();
  }

  private static Object[] arguments(List<Observation> all) {
    List<Object> arguments =
        new ArrayList<>(LeaseKey.arguments(all.stream().map(Observation::lease).toList()));
    arguments.add(array("text", all, o -> o.seen().name()));
    arguments.add(array("text", all, o -> Texts.storable(o.detail(), Limits.DETAIL_BYTES)));
    arguments.add(array("bytea", all, Observation::effect));
    arguments.add(array("text", all, o -> Texts.storable(o.messageId(), Limits.MESSAGE_ID_BYTES)));
    arguments.add(array("int8", all, o -> boundedMicros(o.retryAfter())));
    return arguments.toArray();
  }

  private static Sql.SqlArray array(
      String type, List<Observation> all, Function<Observation, @Nullable Object> field) {
    return Sql.array(type, all.stream().<@Nullable Object>map(field).toList());
  }

  /** A provider may ask for more than the ledger can store. */
  private static @Nullable Long boundedMicros(@Nullable Duration wait) {
    if (wait == null) {
      return null;
    }
    Duration bounded = wait.compareTo(Limits.LONGEST_WAIT) > 0 ? Limits.LONGEST_WAIT : wait;
    return bounded.isNegative() ? Long.valueOf(0L) : Long.valueOf(bounded.toNanos() / 1000);
  }

  private static ObserveAnswer answer(Observation observation, ObserveRow row) {
    long task = observation.task();
    int attempt = observation.attempt();
    TaskState state = row.state();
    if (state == null) {
      return new ObserveAnswer.NoSuchAttempt(task, attempt);
    }
    return switch (row.answer()) {
      case "APPLIED" -> new ObserveAnswer.Applied(task, attempt, state, row.dueAt());
      case "LATE" -> new ObserveAnswer.Late(task, attempt, state, row.dueAt());
      case "REPEATED" ->
          new ObserveAnswer.Repeated(task, attempt, state, String.valueOf(row.outcome()));
      case "BUSY" -> new ObserveAnswer.Busy(task, attempt);
      case "NO_SUCH_ATTEMPT" -> new ObserveAnswer.NoSuchAttempt(task, attempt);
      default -> throw new LedgerException("observe: unknown answer '" + row.answer() + "'");
    };
  }

  /** Finalizes marked tasks. Returns those that another transaction has locked. */
  public List<Long> finalizeMarks(Collection<Long> tasks) {
    return sql.list(
        Long.class, "select escapement.internal_finalize_marks(?)", Sql.array("int8", tasks));
  }

  /** Wakes those who wait for marked tasks. Returns whether anybody waits for any task. */
  public boolean wakeWaiters(Collection<Long> tasks) {
    return sql.one(
        Boolean.class, "select escapement.internal_wake_waiters(?)", Sql.array("int8", tasks));
  }

  /** Renews leases. Returns one answer per lease, in order. */
  public List<RenewAnswer> renew(List<LeaseKey> leases) {
    List<RenewRow> rows = sql.list(RenewRow.class, RENEW, LeaseKey.arguments(leases).toArray());
    return IntStream.range(0, rows.size())
        .mapToObj(i -> answer(leases.get(i), rows.get(i)))
        .toList();
  }

  /**
   * What to say of these attempts if they don't end in time: their timeout, and where it is set. A
   * handler's attempt has a note only after a renewal in the last moment before its timeout.
   */
  public Map<LeaseKey, String> timeoutNotes(List<LeaseKey> leases) {
    List<NoteRow> rows = sql.list(NoteRow.class, NOTES, LeaseKey.arguments(leases).toArray());
    Map<LeaseKey, String> notes = new HashMap<>();
    for (int i = 0; i < rows.size(); i++) {
      String note = rows.get(i).note();
      if (note != null) {
        notes.put(leases.get(i), note);
      }
    }
    return notes;
  }

  /** Stores when the transactions of handlers began, so that {@code status} names their tasks. */
  public void noteTransactions(Map<LeaseKey, Instant> began) {
    List<Object> arguments = new ArrayList<>(LeaseKey.arguments(List.copyOf(began.keySet())));
    arguments.add(Sql.array("text", began.values().stream().map(Instant::toString).toList()));
    sql.one(Boolean.class, NOTE_TRANSACTIONS, arguments.toArray());
  }

  private static RenewAnswer answer(LeaseKey lease, RenewRow row) {
    return switch (row.answer()) {
      case "RENEWED" ->
          new RenewAnswer.Renewed(
              lease.task(), lease.attempt(), Objects.requireNonNull(row.left()));
      case "CANCEL_REQUESTED" ->
          new RenewAnswer.CancelRequested(
              lease.task(), lease.attempt(), Objects.requireNonNull(row.left()));
      case "BUSY" -> new RenewAnswer.Busy(lease.task(), lease.attempt());
      case "LOST" -> new RenewAnswer.Lost(lease.task(), lease.attempt());
      default -> throw new LedgerException("renew: unknown answer '" + row.answer() + "'");
    };
  }
}
