package io.escapement.ledger;

import static io.escapement.ledger.LedgerModel.NONE;
import static io.escapement.ledger.LedgerModel.ticks;
import static io.escapement.ledger.TaskState.CANCELLED;
import static io.escapement.ledger.TaskState.CLAIMED;
import static io.escapement.ledger.TaskState.DONE;
import static io.escapement.ledger.TaskState.FAILED;
import static io.escapement.ledger.TaskState.QUARANTINED;
import static io.escapement.ledger.TaskState.SCHEDULED;
import static io.escapement.ledger.TaskState.SUPPRESSED;
import static io.escapement.ledger.TaskState.UNKNOWN;

import io.escapement.ledger.ModelCoverage.Case;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A task of the {@link LedgerModel}, and the rules of its life in words. */
final class ModelTask {

  private static final Set<String> ACCEPTED = Set.of("ACCEPTED", "ACCEPTED_REPLAY", "QUERY_FOUND");

  /** An attempt that has ended. */
  static final class Attempt {
    final int number;
    final String worker;
    final String action;
    final String outcome;
    String late = "-";

    Attempt(int number, String worker, String action, String outcome) {
      this.number = number;
      this.worker = worker;
      this.action = action;
      this.outcome = outcome;
    }
  }

  private final LedgerModel model;
  final LedgerModel.Intent intent;
  final ChannelDefinition channel;

  /** Ends with a plus for each retry of its request before it. */
  final String label;

  final String queue;
  final long expires;
  final List<Attempt> attempts = new ArrayList<>();
  TaskState state = SCHEDULED;
  long due;

  /** When it would be due if it were the head of its key; NONE unless it is a follower. */
  long wantedDue = NONE;

  int attempt;
  long leaseUntil = NONE;
  String action = "-";
  boolean started;
  boolean snoozed;
  long endedAt = NONE;

  /** Orders the tasks that are due in one tick; taken from the ledger. */
  long position;

  int tries;
  private String owner = "-";
  private long claimedAt = NONE;
  private long firstSent = NONE;

  /** Until then what a queryable channel was sent may not be found yet. */
  private long askFrom = NONE;

  private boolean uncertain;
  private boolean cancel;
  private @Nullable String replacedBy;
  private int effectOf;
  private long markedAt;

  ModelTask(
      LedgerModel model,
      LedgerModel.Intent intent,
      ChannelDefinition channel,
      String queue,
      int tries,
      long due) {
    this.model = model;
    this.intent = intent;
    this.channel = channel;
    this.label = intent.key + "|" + channel.name() + "+".repeat(intent.retried.size());
    this.expires = intent.retried.isEmpty() ? intent.asked.expires() : NONE;
    this.queue = queue;
    this.tries = tries;
    this.due = due;
  }

  boolean waits() {
    return (state == SCHEDULED || state == UNKNOWN) && due != NONE;
  }

  /** It waits for its time, or for its turn in its key. */
  boolean pending() {
    return waits() || (state == SCHEDULED && follows());
  }

  boolean parked() {
    return state == UNKNOWN && due == NONE;
  }

  boolean ended() {
    return state == DONE || state == FAILED || state == CANCELLED || state == SUPPRESSED;
  }

  boolean expired() {
    return expires != NONE && expires <= model.now;
  }

  /** The provider may have forgotten the key before another call ends. */
  boolean keyExpired() {
    return keyEnd() != Long.MAX_VALUE && keyEnd() <= model.now + ticks(channel.timeout());
  }

  /** When the provider may forget the key of an earlier call. */
  private long keyEnd() {
    return uncertain && channel.keyRetention() != null
        ? firstSent + ticks(channel.keyRetention())
        : Long.MAX_VALUE;
  }

  private boolean is(Contract contract) {
    return channel.contract() == contract;
  }

  // Keys

  boolean follows() {
    return wantedDue != NONE;
  }

  void follow() {
    wantedDue = due;
    due = NONE;
  }

  /** Becomes the head of its key, and is due at {@code earliest} or later. */
  void lead(long earliest) {
    due = state == SCHEDULED ? Math.max(wantedDue, earliest) : NONE;
    wantedDue = NONE;
  }

  boolean replaceable() {
    return !ended() && !uncertain && (state == QUARANTINED || !started);
  }

  void replace(LedgerModel.Intent by) {
    replacedBy = by.key;
    drop("REPLACED");
  }

  /** The ledger cancels it. */
  void drop(String outcome) {
    cancel = true;
    attempts.add(new Attempt(++attempt, "-", "NONE", outcome));
    end(CANCELLED);
    tell("cancelled");
  }

  // Claims

  String claim(String worker) {
    action = is(Contract.TRANSACTIONAL) ? "RUN" : "SEND";
    if (is(Contract.QUERYABLE) && uncertain) {
      action = "QUERY";
    }
    if (action.equals("SEND") && firstSent == NONE) {
      firstSent = model.now;
    }
    state = CLAIMED;
    started = true;
    attempt++;
    tries--;
    owner = worker;
    claimedAt = model.now;
    leaseUntil = Math.min(model.now + ticks(kind().lease()), keyEnd());
    return label + " CLAIMED " + attempt + " " + action + " " + uncertain + " " + tries;
  }

  String renew(int its) {
    if (!runs() || attempt != its || leaseUntil <= model.now) {
      return label + " LOST";
    }
    long longest = claimedAt + ticks(kind().timeout());
    long wished = Math.min(Math.min(model.now + ticks(kind().lease()), longest), keyEnd());
    leaseUntil = Math.max(leaseUntil, wished);
    return label + (cancel ? " CANCEL_REQUESTED" : " RENEWED");
  }

  // Marks

  /** It is done, but its attempt, outcome, budget and key are not recorded yet. */
  boolean marked() {
    return state == CLAIMED && effectOf > 0;
  }

  boolean runs() {
    return state == CLAIMED && !marked();
  }

  boolean mayMark(int its) {
    return runs() && attempt == its && action.equals("RUN") && leaseUntil > model.now && !cancel;
  }

  void mark() {
    effectOf = attempt;
    markedAt = model.now;
  }

  // Observations

  static boolean fits(String action, String seen) {
    return switch (seen) {
      case "COMPLETED", "FAILED", "POISONED" -> action.equals("RUN");
      case "ACCEPTED", "ACCEPTED_REPLAY", "REFUSED", "REJECTED", "TIMEOUT", "IO_ERROR", "UNCLEAR" ->
          action.equals("SEND");
      case "QUERY_FOUND", "QUERY_NOT_FOUND", "QUERY_FAILED" -> action.equals("QUERY");
      default -> true;
    };
  }

  String observe(int its, String seen, long wait) {
    if (state == CLAIMED && attempt == its) {
      boolean late =
          runs() && action.equals("RUN") && !seen.equals("RELEASED") && leaseUntil <= model.now;
      transition(late ? "LEASE_EXPIRED" : seen, wait);
      if (late) {
        attempts.getLast().late = seen;
      }
      return label + (late ? " LATE " : " APPLIED ") + stateAndDue();
    }
    for (Attempt a : attempts) {
      if (a.number == its && a.outcome.equals("LEASE_EXPIRED")) {
        if (a.late.equals("-") && fits(a.action, seen)) {
          a.late = seen;
          if (seen.equals("RELEASED")
              && !is(Contract.TRANSACTIONAL)
              && parked()
              && attempt == its) {
            transition(seen, NONE);
            return label + " LATE " + stateAndDue();
          }
          if (ACCEPTED.contains(seen) && state != CLAIMED && state != DONE) {
            tell("contradicted");
          }
        }
        return label + " LATE " + stateAndDue();
      }
      if (a.number == its) {
        return label + " REPEATED " + state + " " + a.outcome;
      }
    }
    return label + " NO_SUCH_ATTEMPT";
  }

  private String stateAndDue() {
    return state + " " + LedgerModel.ago(waits() ? due : NONE, model.now);
  }

  /** An attempt ends; without a claim it is one of its own. */
  void transition(String seen, long wait) {
    if (marked()) {
      model.coverage.reachIf(seen.equals("LEASE_EXPIRED"), Case.MARK_OUTLIVED_ITS_LEASE);
      apply("COMPLETED", NONE);
      endedAt = markedAt;
    } else {
      apply(seen, wait);
    }
  }

  private void apply(String seen, long wait) {
    KindDefinition kind = kind();
    long now = model.now;
    model.coverage.rules.add(
        String.join(
            " ",
            channel.contract().name(),
            seen,
            uncertain ? "yes" : "no",
            tries > 0 ? "left" : "used",
            cancel ? "cancel" : "-",
            kind.exhaustion().name()));
    boolean claimed = state == CLAIMED;
    if (is(Contract.QUERYABLE) && action.equals("SEND")) {
      long lag = seen.equals("LEASE_EXPIRED") ? ticks(channel.timeout()) : 0;
      askFrom = now + lag + ticks(channel.settle());
    }
    int number = claimed ? attempt : attempt + 1;
    TaskState dead = kind.exhaustion() == KindDefinition.Exhaustion.FAILED ? FAILED : QUARANTINED;
    long doubled = ticks(kind.backoffBase()) << Math.max(0, freshTries() - tries - 1);
    long backoff = now + Math.min(doubled, ticks(kind.backoffCap()));
    switch (seen) {
      case "COMPLETED" -> {
        effectOf = cancel ? 0 : number;
        endUnlessCancelled(DONE);
      }
      case "ACCEPTED", "ACCEPTED_REPLAY", "QUERY_FOUND", "MANUAL_DONE" -> end(DONE);
      case "MANUAL_FAILED" -> end(FAILED);
      case "POISONED" -> endUnlessCancelled(dead);
      case "REJECTED", "TTL_EXPIRED" -> endUnlessAtLarge(FAILED);
      case "PREFERENCE_OFF" -> endUnlessAtLarge(SUPPRESSED);
      case "FAILED" -> tryAgain(backoff, dead);
      case "QUERY_NOT_FOUND" -> tryAgain(now, dead);
      case "QUERY_FAILED" -> seek(backoff);
      case "KEY_EXPIRED" -> go(UNKNOWN, NONE);
      case "TIMEOUT", "IO_ERROR", "UNCLEAR" -> seek(Math.max(backoff, settleTimeEnd(now)));
      case "LEASE_EXPIRED" -> {
        if (is(Contract.TRANSACTIONAL)) {
          tryAgain(now, dead);
        } else {
          seek(Math.max(backoff, settleTimeEnd(leaseUntil + ticks(channel.timeout()))));
        }
      }
      case "REFUSED" ->
          seekOrTryAgain(wait == NONE ? backoff : Math.max(backoff, now + wait), dead);
      case "RELEASED" -> {
        snoozed |= wait != NONE;
        tries++;
        if (is(Contract.OPAQUE) && uncertain) {
          tryAgain(now, dead);
          break;
        }
        seekOrTryAgain(wait == NONE ? now : now + wait, dead);
      }
      case "MANUAL_RETRY" -> {
        tries = cancel ? tries : freshTries();
        tryAgain(now, dead);
      }
      default -> throw new IllegalArgumentException(seen);
    }
    attempts.add(new Attempt(number, owner, claimed ? action : "NONE", seen));
    attempt = number;
    action = "-";
    owner = "-";
    claimedAt = NONE;
    leaseUntil = NONE;
    uncertain = state == UNKNOWN;
    firstSent = uncertain ? firstSent : NONE;
    if (!waits()) {
      tell(parked() ? "parked" : state.name().toLowerCase(Locale.ROOT));
    }
  }

  private KindDefinition kind() {
    return model.kind(this);
  }

  private void tell(String change) {
    model.told.add(intent.key + "|" + channel.name() + " " + change);
  }

  /** When what a call left can be found, if it ended then. */
  private long settleTimeEnd(long end) {
    boolean called = is(Contract.QUERYABLE) && action.equals("SEND");
    return called ? end + ticks(channel.settle()) : NONE;
  }

  private int freshTries() {
    Integer asked = intent.asked.maxAttempts();
    return asked == null ? kind().maxAttempts() : asked;
  }

  private void go(TaskState next, long when) {
    state = next;
    setDue(when);
  }

  /** A follower keeps its position. */
  private void setDue(long when) {
    if (follows() && when != NONE) {
      wantedDue = when;
    } else {
      due = when;
    }
  }

  private void end(TaskState next) {
    go(next, NONE);
    endedAt = model.now;
  }

  private void endUnlessCancelled(TaskState next) {
    end(cancel ? CANCELLED : next);
  }

  /** What may have been accepted is nobody's to give up but a person's. */
  private void endUnlessAtLarge(TaskState next) {
    if (uncertain) {
      go(UNKNOWN, NONE);
    } else {
      endUnlessCancelled(next);
    }
  }

  /** No call can have been accepted. */
  private void tryAgain(long when, TaskState dead) {
    if (cancel || tries == 0) {
      endUnlessCancelled(dead);
    } else {
      go(SCHEDULED, when);
    }
  }

  /** A call may have been accepted: query it, or park the task. */
  private void seek(long when) {
    boolean stuck = tries == 0 || is(Contract.OPAQUE) || (cancel && is(Contract.IDEMPOTENT));
    go(UNKNOWN, stuck ? NONE : when);
  }

  private void seekOrTryAgain(long when, TaskState dead) {
    if (uncertain) {
      seek(when);
    } else {
      tryAgain(when, dead);
    }
  }

  // Operators

  /** A running handler that is cancelled can't commit any more. */
  String visibleState() {
    if (marked()) {
      return "DONE";
    }
    return state != CLAIMED
        ? state.name()
        : cancel && action.equals("RUN") ? "CANCELLED" : "RUNNING";
  }

  boolean wasCancelled() {
    return cancel;
  }

  boolean mayHaveBeenAccepted() {
    return attempts.stream()
        .anyMatch(a -> a.outcome.equals("MANUAL_FAILED") || ACCEPTED.contains(a.late));
  }

  boolean wasRejected() {
    return attempts.stream().anyMatch(a -> a.outcome.equals("REJECTED"));
  }

  String cancel(boolean unstartedOnly) {
    model.coverage.reachIf(marked(), Case.CANCELLED_AFTER_ITS_MARK);
    if (ended() || marked()) {
      cancel |= state == FAILED && !(unstartedOnly && started);
      return state == CANCELLED ? "ALREADY_CANCELLED" : "TOO_LATE";
    }
    if (unstartedOnly && started) {
      return "NOT_CANCELLED";
    }
    cancel = true;
    if (uncertain && (state == QUARANTINED || (waits() && !is(Contract.QUERYABLE)))) {
      go(UNKNOWN, NONE);
      tell("parked");
    }
    if (state == CLAIMED || uncertain) {
      return "REQUESTED";
    }
    end(CANCELLED);
    tell("cancelled");
    return started ? "CANCELLED" : "CANCELLED_UNSTARTED";
  }

  String quarantine() {
    if (pending()) {
      end(QUARANTINED);
      tell("quarantined");
      return "QUARANTINED";
    }
    return runs() ? "RUNNING" : state == QUARANTINED ? "ALREADY_QUARANTINED" : "NOT_WAITING";
  }

  String redrive(int its) {
    if (state != QUARANTINED) {
      return "NOT_QUARANTINED";
    }
    if (attempt != its) {
      return "WRONG_ATTEMPT";
    }
    attempt++;
    attempts.add(new Attempt(attempt, "-", "NONE", "REDRIVEN"));
    tries = freshTries();
    tell("redriven");
    if (uncertain) {
      seek(Math.max(model.now, askFrom));
    } else {
      go(SCHEDULED, model.now);
    }
    if (parked()) {
      tell("parked");
    }
    return "REDRIVEN";
  }

  /** A past time means now. */
  String reschedule(int its, long when) {
    if (!pending()) {
      return runs() ? "RUNNING" : "NOT_WAITING";
    }
    if (attempt != its) {
      return "WRONG_ATTEMPT";
    }
    setDue(Math.max(Math.max(when, model.now), uncertain ? askFrom : NONE));
    return "RESCHEDULED";
  }

  // Rows

  List<String> lines() {
    long now = model.now;
    List<String> lines = new ArrayList<>();
    lines.add(
        "task %s %s %s%s%s attempt %d, tries %d, due %s for %s by %s until %s sent %s expires %s"
            .formatted(
                label,
                queue,
                state,
                uncertain ? " uncertain" : "",
                cancel ? " cancel" : "",
                attempt,
                tries,
                LedgerModel.ago(due, now),
                action,
                owner,
                LedgerModel.ago(leaseUntil, now),
                LedgerModel.ago(firstSent, now),
                LedgerModel.ago(expires, now)));
    for (Attempt a : attempts) {
      lines.add(
          "attempt %s %d %s %s %s %s"
              .formatted(label, a.number, a.worker, a.action, a.outcome, a.late));
    }
    if (state == SCHEDULED && follows()) {
      lines.add("follower " + label + " " + LedgerModel.ago(wantedDue, now));
    }
    if (replacedBy != null) {
      lines.add("detail " + label + " replaced by " + replacedBy);
    }
    if (effectOf > 0) {
      lines.add("effect " + label + " " + effectOf);
    }
    return lines;
  }

  @Override
  public String toString() {
    return label;
  }

  /** How the last attempt ended; null if there was none. */
  @Nullable String lastOutcome() {
    return attempts.isEmpty() ? null : attempts.getLast().outcome;
  }
}
