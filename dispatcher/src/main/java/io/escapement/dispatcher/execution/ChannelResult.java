package io.escapement.dispatcher.execution;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.api.Snooze;
import io.escapement.dispatcher.execution.DetailedChannel.Report;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a channel's call means for the ledger, the circuit breaker and the credentials.
 *
 * @param works whether the destination works, even if it rejected this call
 * @param unauthorized why the provider refused our credentials; null if it did not
 */
record ChannelResult(Observation seen, boolean works, @Nullable String unauthorized) {

  /** Makes the call or the query that the claim asks for. */
  static ChannelResult call(ClaimedTask claimed, Channel channel, Call call) throws Exception {
    try {
      return switch (claimed.action()) {
        case SEND -> of(claimed, requireResult(channel.send(call)));
        case QUERY -> of(claimed, requireResult(channel.query(call)));
        case RUN -> throw new IllegalStateException("task " + claimed.task() + " needs a handler");
      };
    } catch (Exception e) {
      Snooze snooze = channel instanceof SnoozingChannel ? HandlerResults.snoozeIn(e) : null;
      if (snooze == null) {
        throw e;
      }
      return works(
          Observation.postponed(
              claimed.task(), claimed.attempt(), "snoozed for " + snooze.delay(), snooze.delay()));
    }
  }

  private static <T> T requireResult(@Nullable T result) {
    return Objects.requireNonNull(result, "the channel returned null");
  }

  static ChannelResult of(ClaimedTask claimed, SendResult result) {
    long task = claimed.task();
    int attempt = claimed.attempt();
    return switch (result) {
      case SendResult.Accepted a -> works(Observation.accepted(task, attempt, a.messageId()));
      case SendResult.Replayed r -> works(Observation.replayed(task, attempt, r.messageId()));
      case SendResult.Rejected r -> works(observation(claimed, Seen.REJECTED, r.why()));
      case SendResult.Refused r ->
          fails(Observation.refused(task, attempt, r.why(), r.retryAfter()));
      case SendResult.Unauthorized u -> {
        Observation seen =
            u.surelyNot()
                ? Observation.refused(task, attempt, u.why(), u.retryAfter())
                : observation(claimed, Seen.UNCLEAR, u.why()).with(null, u.retryAfter());
        yield new ChannelResult(seen, false, u.why());
      }
      case SendResult.Timeout t -> unanswered(claimed, Seen.TIMEOUT, t.why());
      case SendResult.IoError e -> unanswered(claimed, Seen.IO_ERROR, e.why());
      case SendResult.Unclear u -> unanswered(claimed, Seen.UNCLEAR, u.why());
    };
  }

  static ChannelResult of(ClaimedTask claimed, QueryResult result) {
    return switch (result) {
      case QueryResult.Found f ->
          works(Observation.found(claimed.task(), claimed.attempt(), f.messageId()));
      case QueryResult.NotFound n ->
          works(observation(claimed, Seen.QUERY_NOT_FOUND, "no earlier call was accepted"));
      case QueryResult.Failed f -> unanswered(claimed, Seen.QUERY_FAILED, f.why());
    };
  }

  static ChannelResult ofCall(ClaimedTask claimed, Report<SendResult> report) {
    return of(claimed, report.result()).with(report);
  }

  static ChannelResult ofQuery(ClaimedTask claimed, Report<QueryResult> report) {
    return of(claimed, report.result()).with(report);
  }

  private ChannelResult with(Report<?> report) {
    return new ChannelResult(seen.with(report.detail(), report.retryAfter()), works, unauthorized);
  }

  /**
   * The result of a call without a clear answer.
   *
   * @param seen what to record of a call; a query has simply failed
   */
  static ChannelResult unanswered(ClaimedTask claimed, Seen seen, String why) {
    boolean query = claimed.action() == ClaimedTask.Action.QUERY;
    return fails(observation(claimed, query ? Seen.QUERY_FAILED : seen, why));
  }

  /** Of an event that can't be read. No call was made. */
  static Observation unreadable(ClaimedTask claimed, String why) {
    boolean query = claimed.action() == ClaimedTask.Action.QUERY;
    return observation(claimed, query ? Seen.QUERY_FAILED : Seen.REJECTED, why);
  }

  private static ChannelResult works(Observation seen) {
    return new ChannelResult(seen, true, null);
  }

  private static ChannelResult fails(Observation seen) {
    return new ChannelResult(seen, false, null);
  }

  private static Observation observation(ClaimedTask claimed, Seen seen, String why) {
    return Observation.of(claimed.task(), claimed.attempt(), seen, why);
  }
}
