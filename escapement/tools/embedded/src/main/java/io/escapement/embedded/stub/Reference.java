package io.escapement.embedded.stub;

import io.escapement.embedded.stub.Step.CallAction;
import io.escapement.embedded.stub.Step.QueryAction;
import java.util.HexFormat;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One reference: its position in the script, its messages and its counts.
 *
 * <p>Thread-safe: two concurrent calls deliver one message.
 */
final class Reference {

  static final long NO_MESSAGE = 0;

  private Script script;
  private int nextCall;
  private int nextQuery;
  private int calls;
  private int queries;
  private int delivered;
  private int replayed;
  // A call with a remembered key gets keyMessage, a query newestMessage. They differ after the key
  // was forgotten or ignored.
  private long keyMessage = NO_MESSAGE;
  private long newestMessage = NO_MESSAGE;
  private byte @Nullable [] firstSha256;

  Reference(Script script) {
    this.script = script;
  }

  /** Starts another script from its first step. */
  synchronized void restart(Script other) {
    script = other;
    nextCall = 0;
    nextQuery = 0;
  }

  /**
   * Takes the next step for a call.
   *
   * @param dedupe whether a remembered key prevents a second delivery
   * @param ids supplies the number of a new message
   */
  synchronized CallResult call(byte[] sha256, boolean dedupe, LongSupplier ids) {
    calls++;
    if (firstSha256 == null) {
      firstSha256 = sha256;
    }
    List<Step<CallAction>> steps = script.calls();
    Step<CallAction> step =
        nextCall < steps.size() ? steps.get(nextCall++) : Step.of(CallAction.ACCEPT);
    if (!step.action().accepts()) {
      return new CallResult(step, NO_MESSAGE, false);
    }
    if (step.action() == CallAction.FORGET) {
      keyMessage = NO_MESSAGE;
    }
    if (dedupe && keyMessage != NO_MESSAGE) {
      replayed++;
      return new CallResult(step, keyMessage, true);
    }
    delivered++;
    newestMessage = ids.getAsLong();
    if (keyMessage == NO_MESSAGE) {
      keyMessage = newestMessage;
    }
    return new CallResult(step, newestMessage, false);
  }

  /** Takes the next step for a query. */
  synchronized QueryResult query() {
    queries++;
    List<Step<QueryAction>> steps = script.queries();
    Step<QueryAction> step =
        nextQuery < steps.size() ? steps.get(nextQuery++) : Step.of(QueryAction.FIND);
    return new QueryResult(step, newestMessage);
  }

  /** Forgets the key; queries still find the message. */
  synchronized void forget() {
    keyMessage = NO_MESSAGE;
  }

  synchronized StubCounts counts() {
    return new StubCounts(
        calls,
        queries,
        delivered,
        replayed,
        firstSha256 == null ? null : HexFormat.of().formatHex(firstSha256));
  }

  /**
   * The step of a call and its effect.
   *
   * @param message {@link #NO_MESSAGE} if the call was not accepted
   * @param replayed whether the key was remembered
   */
  record CallResult(Step<CallAction> step, long message, boolean replayed) {}

  /**
   * The step of a query and what it finds.
   *
   * @param message the newest message; {@link #NO_MESSAGE} if no call was accepted
   */
  record QueryResult(Step<QueryAction> step, long message) {}
}
