package io.escapement.client;

import io.escapement.client.Outcome.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/**
 * A request or command without its final answer. Receipts are matched by the record's position,
 * because others may send requests with the same identity. Thread-safe.
 */
final class Pending {

  private static final Duration RECEIPT_TIME = Duration.ofSeconds(5);

  private static final Receipt WAITING =
      new Receipt.Unsent("it had to wait until the deadline, and was not sent");

  private static final Receipt UNCONFIRMED =
      new Receipt.Unanswered("Kafka has not confirmed it before the deadline");

  private static final Receipt UNDECIDED =
      new Receipt.Unanswered("no receipt yet; check that ingest and the relay run");

  private static final Receipt FOLLOWS_UNDECIDED =
      new Receipt.Unanswered("its request had no final receipt before the deadline");

  private static final Receipt CANCELLED_UNCONFIRMED =
      new Receipt.Unanswered("it was cancelled before Kafka had confirmed it");

  /** The identity of this request or, for a command, of its request. */
  record Target(String topic, String source, String id) {}

  private enum Stage {
    /** It waits for its turn, for budget or for a broker. */
    CLIENT,
    /** A thread is passing it to the producer. */
    SENDING,
    /** The producer keeps the order from here on. */
    PRODUCER
  }

  final String tenant;
  final String topic;
  final boolean isCommand;

  /** Null if the event does not name one. */
  final @Nullable Target target;

  /** Null if it has none. {@link SendOrder} may give a command that of its request. */
  volatile @Nullable String partitionKey;

  /** The timestamp of all its records. Ingest uses it if the event has no time. */
  final long submittedMillis = System.currentTimeMillis();

  final long submittedNanos = System.nanoTime();

  volatile long deadlineNanos;

  /** Pacing ends at this time, so that the receipt can arrive before the deadline. */
  volatile long sendByNanos;

  final CompletableFuture<Outcome> answer = new CompletableFuture<>();
  private final boolean untilEnd;
  private final Duration within;
  private final BiConsumer<Pending, Receipt> decided;

  private Request request;
  private Stage stage = Stage.CLIENT;
  private int sends;
  private int refusals;
  private @Nullable RecordMetadata sent;
  private final List<Map<?, ?>> early = new ArrayList<>();
  private Receipt receipt = WAITING;
  private @Nullable Receipt commandResults;
  private boolean withdrawn;

  /** If the producer gives up the current record, another is sent. */
  private boolean repeatable;

  /** The producer has given up a record, which Kafka may have stored. */
  private boolean mayBeStored;

  /** The receipt is final, and nothing more is sent. */
  private boolean closed;

  private final Map<Long, Outcome> ended = new HashMap<>();

  /**
   * A new request.
   *
   * @param untilEnd whether the answer is the outcome, or only the receipt
   * @param within the time until its deadline
   * @param decided is called with each receipt; if a budget was full, the answer is still open
   */
  Pending(
      Request request,
      String tenant,
      String topic,
      boolean untilEnd,
      Duration within,
      BiConsumer<Pending, Receipt> decided) {
    this.request = request;
    this.tenant = tenant;
    this.topic = topic;
    this.isCommand = request.isCommand();
    String source = request.attributes().get("source");
    String id = request.requestId();
    this.target = source == null || id == null ? null : new Target(topic, source, id);
    this.partitionKey = request.attributes().get(Request.PARTITION_KEY);
    this.untilEnd = untilEnd;
    this.within = within;
    this.decided = decided;
    startDeadline();
  }

  /** Restarts the deadline. Must be called before its timer is scheduled. */
  void startDeadline() {
    deadlineNanos = System.nanoTime() + within.toNanos();
    sendByNanos = deadlineNanos - Math.min(within.toNanos() / 2, RECEIPT_TIME.toNanos());
  }

  synchronized Request request() {
    return request;
  }

  /** The key of its records; null if the event has neither a partition key nor an identity. */
  @Nullable String recordKey() {
    String key = partitionKey;
    return key == null ? request().identity() : key;
  }

  /** How often it was refused. */
  synchronized int refusals() {
    return refusals;
  }

  /** Whether its record can't be overtaken by one that is sent now. */
  synchronized boolean isWithProducer() {
    return stage == Stage.PRODUCER && !repeatable;
  }

  /** Keeps its successors waiting until Kafka has stored the record that is being sent. */
  synchronized void mayBeSentAgain() {
    repeatable = true;
  }

  /** The producer has given up its record. */
  synchronized void givenUp() {
    stage = Stage.CLIENT;
    mayBeStored = true;
  }

  /** Whether its receipt is final, and no record of it can follow one that is sent now. */
  synchronized boolean isFinal() {
    return closed && stage != Stage.SENDING;
  }

  synchronized boolean isAccepted() {
    return Receipts.isAccepted(receipt);
  }

  /** Returns the number of this send; 0 if it must not be sent any more. */
  synchronized int sending() {
    if (closed || withdrawn) {
      return 0;
    }
    stage = Stage.SENDING;
    repeatable = false;
    receipt = UNCONFIRMED;
    return ++sends;
  }

  /**
   * The producer's method has returned. A receipt may have come before.
   *
   * @param taken false if the producer has surely not taken the record
   */
  synchronized void sendReturned(int send, boolean taken) {
    if (send == sends && stage == Stage.SENDING) {
      stage = taken ? Stage.PRODUCER : Stage.CLIENT;
    }
  }

  /** Kafka has stored the record. A receipt may have come before. */
  void sent(RecordMetadata at) {
    List<Map<?, ?>> before;
    synchronized (this) {
      stage = Stage.PRODUCER;
      repeatable = false;
      if (closed) {
        return;
      }
      sent = at;
      receipt = UNDECIDED;
      before = List.copyOf(early);
      early.clear();
    }
    before.forEach(this::receipt);
  }

  void failed(Exception e) {
    String reason = ClientFailures.sending(e, topic, request().value().length);
    boolean surelyNot = !(e instanceof RetriableException) || e.getCause() != null;
    finish(
        surelyNot && !mayBeStored() ? new Receipt.Unsent(reason) : new Receipt.Unanswered(reason));
  }

  private synchronized boolean mayBeStored() {
    return mayBeStored;
  }

  boolean awaitsOutcome() {
    return untilEnd;
  }

  /** From now on it is not sent, or not sent again. */
  synchronized void withdraw() {
    withdrawn = true;
  }

  /** Ends it if it was withdrawn, and neither the producer nor a receipt is awaited. */
  boolean endIfWithdrawn() {
    synchronized (this) {
      if (!withdrawn || stage != Stage.CLIENT) {
        return false;
      }
    }
    finish(mayBeStored() ? CANCELLED_UNCONFIRMED : new Receipt.Unsent(Receipts.CANCELLED));
    return true;
  }

  synchronized boolean endedWithdrawn() {
    return withdrawn && stage == Stage.CLIENT;
  }

  /** The receipt of a command, which {@link SendOrder} makes final; null before. */
  synchronized @Nullable Receipt commandResults() {
    return commandResults;
  }

  /** Prepares an executed command to be sent and executed again. */
  synchronized void repeatCommand() {
    request = request.repeated();
    commandResults = null;
    stage = Stage.CLIENT;
  }

  /** A receipt for a request with this identity. */
  void receipt(Map<?, ?> json) {
    Receipt read;
    boolean last;
    synchronized (this) {
      if (closed || stage == Stage.CLIENT || commandResults != null) {
        return;
      }
      if (sent == null) {
        early.add(json);
        return;
      }
      if (!sent.topic().equals(json.get("topic"))
          || !(json.get("partition") instanceof Long partition && partition == sent.partition())
          || !(json.get("offset") instanceof Long offset && offset == sent.offset())) {
        return;
      }
      sent = null;
      // If an earlier record was accepted, this receipt is its replay.
      mayBeStored = false;
      read = Receipts.read(json, request);
      // Even an invalid cancellation may have ended a request, and its answer must say so.
      boolean invalidCancel = read instanceof Receipt.Invalid && request.is(Commands.CANCEL);
      if (isCommand && target != null && (Receipts.isAccepted(read) || invalidCancel)) {
        commandResults = read;
        receipt = FOLLOWS_UNDECIDED;
      } else if (read instanceof Receipt.Refused) {
        receipt = read;
        refusals++;
        stage = Stage.CLIENT;
      } else {
        receipt = read;
        closed = true;
        for (Receipt.Task task : Receipts.tasks(read)) {
          Receipts.ended(task.state(), null, read).ifPresent(o -> ended.putIfAbsent(task.id(), o));
        }
      }
      last = closed;
    }
    decided.accept(this, read);
    if (last && untilEnd && Receipts.isAccepted(read)) {
      checkEnd();
    } else if (last) {
      finish(read);
    }
  }

  /** An outcome of a request with this identity. It may come before the receipt. */
  void outcome(Map<?, ?> json) {
    if (!untilEnd || !(json.get("task") instanceof Long task)) {
      return;
    }
    synchronized (this) {
      String detail = json.get("detail") instanceof String text ? text : null;
      Receipts.ended(String.valueOf(json.get("change")), detail, receipt)
          .ifPresentOrElse(outcome -> ended.put(task, outcome), () -> ended.remove(task));
    }
    checkEnd();
  }

  private void checkEnd() {
    Outcome end = end();
    if (end != null) {
      answer.complete(end);
    }
  }

  /**
   * The outcome of the first task that is not done; null without a receipt, or while a task is
   * open.
   */
  private synchronized @Nullable Outcome end() {
    if (!Receipts.isAccepted(receipt)) {
      return null;
    }
    Outcome end = null;
    for (Receipt.Task task : Receipts.tasks(receipt)) {
      Outcome one = ended.get(task.id());
      if (one == null) {
        return null;
      }
      if (end == null || end.state() == State.DONE) {
        end = one;
      }
    }
    // A recipient without a channel gets no task.
    return end == null
        ? new Outcome(receipt, State.SUPPRESSED, null)
        : new Outcome(receipt, end.state(), end.detail());
  }

  /** Answers with this receipt, unless it has a final one. */
  void finish(Receipt last) {
    answer.complete(close(last));
  }

  private synchronized Outcome close(Receipt last) {
    if (!closed) {
      closed = true;
      receipt = last;
    }
    boolean open = Receipts.isAccepted(receipt) || receipt instanceof Receipt.Unanswered;
    return new Outcome(receipt, open ? State.OPEN : State.NOT_ACCEPTED, null);
  }

  /**
   * Answers with what is known.
   *
   * @param trouble why its receipt or outcomes could not be read; null if they could
   * @param full the budget that requests wait for; null if there is none
   */
  void expire(@Nullable String trouble, Receipt.@Nullable Refused full) {
    Outcome outcome;
    synchronized (this) {
      Receipt last = sends > 0 || isCommand || full == null ? receipt : full;
      if (last instanceof Receipt.Unanswered && trouble != null) {
        last = new Receipt.Unanswered("receipts can't be read: " + trouble);
      } else if (last.equals(WAITING) && trouble != null) {
        last = new Receipt.Unsent(trouble);
      }
      outcome = close(last);
    }
    if (trouble != null && Receipts.isAccepted(outcome.receipt())) {
      outcome = new Outcome(outcome.receipt(), State.OPEN, "outcomes can't be read: " + trouble);
    }
    answer.complete(outcome);
  }
}
