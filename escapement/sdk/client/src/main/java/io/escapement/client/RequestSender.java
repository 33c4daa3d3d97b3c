package io.escapement.client;

import io.escapement.client.ClientConfig.WhenFull;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.RecordMetadata;

/**
 * Decides when each request is sent, and sent again: in the order of the calls, at the pace that
 * the budgets allow, after a backoff if it was refused, and at once if the producer has given it
 * up. Thread-safe.
 */
final class RequestSender {

  private static final long CONNECTED_CHECK_MS = 100;
  private static final long FIRST_BACKOFF_MS = 200;
  private static final long LONGEST_BACKOFF_MS = 30_000;

  /** With less time left than this, a refusal is a better answer than a missing receipt. */
  private static final long LAST_TRY_MS = 1_000;

  private final WhenFull whenFull;
  private final ScheduledExecutorService executor;
  private final Pace pace;
  private final RequestWriter writer;
  private final AnswerReader answers;
  private final SendOrder order = new SendOrder(this::beginInBackground);
  private final KeyOrder keys = new KeyOrder(this::beginInBackground);

  RequestSender(ClientConfig config, ScheduledExecutorService executor) {
    this.whenFull = config.whenFull();
    this.executor = executor;
    this.pace = new Pace(executor, this::send);
    this.writer = new RequestWriter(config);
    try {
      this.answers = new AnswerReader(config.kafka(), config.prefix(), pace);
    } catch (RuntimeException e) {
      writer.close(Duration.ZERO);
      throw e;
    }
  }

  AnswerReader answers() {
    return answers;
  }

  Pace pace() {
    return pace;
  }

  /** Keeps later commands behind a request whose caller may block before {@link #add}. */
  void reserve(Pending request) {
    order.reserve(request);
  }

  /** Ends a request that was never added. If it was cancelled meanwhile, that is its answer. */
  void giveUp(Pending pending, String reason) {
    pending.finish(new Receipt.Unsent(reason));
    order.changed(pending);
  }

  /**
   * Sends a request now or when it is its turn.
   *
   * @param answered runs when it has its answer, before the requests behind it continue
   */
  void add(Pending pending, Runnable answered) {
    keys.add(pending);
    boolean first = order.add(pending);
    var _ =
        pending.answer.thenRun(
            () -> {
              answered.run();
              pace.decided(pending);
              order.changed(pending);
              keys.changed(pending);
            });
    if (first) {
      begin(pending);
    }
  }

  private void beginInBackground(Pending pending) {
    executor.execute(() -> begin(pending));
  }

  private void begin(Pending pending) {
    if (pending.answer.isDone() || !keys.askForTurn(pending)) {
      return;
    }
    if (!answers.isConnected()) {
      var _ = executor.schedule(() -> begin(pending), CONNECTED_CHECK_MS, TimeUnit.MILLISECONDS);
      return;
    }
    for (String key : pending.request().answerKeys(pending.tenant)) {
      answers.expect(key, pending);
      var _ = pending.answer.thenRun(() -> answers.forget(key, pending));
    }
    if (pending.request().hidesIdentity()) {
      answers.expectAnyKey(pending);
    }
    if (pending.isCommand) {
      // A command uses no budget.
      send(pending);
      return;
    }
    Receipt.Refused full = whenFull == WhenFull.FAIL ? pace.refusal(pending.tenant) : null;
    if (full != null) {
      pending.finish(full);
    } else if (whenFull == WhenFull.WAIT) {
      pace.send(pending);
    } else {
      send(pending);
    }
  }

  /** Callers don't wait for a broker that is known to be unreachable. */
  private void send(Pending pending) {
    if (writer.isUnreachable()) {
      executor.execute(() -> trySend(pending));
    } else {
      trySend(pending);
    }
  }

  private void trySend(Pending pending) {
    int send = pending.sending();
    if (send == 0) {
      return;
    }
    if (pending.refusals() > 0) {
      order.sendingAgain(pending);
    }
    boolean repeatable = writer.mayGiveUpEarly(pending);
    if (repeatable) {
      pending.mayBeSentAgain();
    }
    boolean taken =
        writer.write(
            pending,
            at -> sent(pending, at, repeatable),
            repeatable ? () -> givenUp(pending) : null);
    pending.sendReturned(send, taken);
    if (!taken && !pending.endIfWithdrawn()) {
      executor.execute(() -> trySend(pending));
    }
    order.changed(pending);
    keys.changed(pending);
  }

  private void givenUp(Pending pending) {
    pending.givenUp();
    if (!pending.endIfWithdrawn()) {
      executor.execute(() -> trySend(pending));
    }
  }

  private void sent(Pending pending, RecordMetadata at, boolean othersWait) {
    pending.sent(at);
    String position = AnswerReader.position(at.topic(), at.partition(), at.offset());
    answers.expectAt(position, pending);
    var _ = pending.answer.thenRun(() -> answers.forget(position, pending));
    if (othersWait) {
      order.changed(pending);
      keys.changed(pending);
    }
  }

  /** To be called with each receipt. */
  void decided(Pending pending, Receipt receipt) {
    if (receipt instanceof Receipt.Refused full) {
      refused(pending, full);
    } else {
      pace.decided(pending);
      order.changed(pending);
    }
  }

  /** Sends it again after a pause with full jitter, unless the caller wants to know at once. */
  private void refused(Pending pending, Receipt.Refused full) {
    if (pending.endIfWithdrawn()) {
      return;
    }
    if (whenFull == WhenFull.FAIL) {
      pending.finish(full);
      return;
    }
    long longest =
        Math.min(FIRST_BACKOFF_MS << Math.min(pending.refusals(), 10), LONGEST_BACKOFF_MS);
    // The ledger's estimate can be far too long if the budget has only just begun to drain.
    long estimate = Math.min(full.retryAfter().toMillis(), longest);
    long millis = Math.max(ThreadLocalRandom.current().nextLong(longest), estimate);
    long halfOfRest = TimeUnit.NANOSECONDS.toMillis(pending.deadlineNanos - System.nanoTime()) / 2;
    Duration pause =
        Duration.ofMillis(halfOfRest < LAST_TRY_MS ? millis : Math.min(millis, halfOfRest));
    if (whenFull == WhenFull.WAIT) {
      pace.sendAgain(pending, pause);
    } else {
      var _ = executor.schedule(() -> send(pending), pause.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  void close() {
    writer.close(Duration.ofSeconds(1));
    answers.close();
    executor.shutdownNow();
  }
}
