package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.client.ClientConfig.WhenFull;
import io.escapement.event.EventLimits;
import io.escapement.event.JsonEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Sends, cancels and reschedules requests, and returns the answers.
 *
 * <pre>{@code
 * try (var client = EscapementClient.create(ClientConfig.of("127.0.0.1:19092").withTenant("shop"))) {
 *   CompletableFuture<Receipt> receipt =
 *       client.submit(Request.of("booking.close").id("17").in(Duration.ofMinutes(30)).data(json));
 * }
 * }</pre>
 *
 * <p>Every request gets an answer before its deadline, also if Kafka can't be reached. Refused
 * requests are sent again until then, with the same id and time. While a budget fills up, requests
 * are spread over time instead of being refused. A cancellation or rescheduling never overtakes a
 * request that was submitted to this client before it, and requests with the same {@link
 * Request#key} are sent in the order of their calls. Create one client for a process. Thread-safe.
 */
public final class EscapementClient implements AutoCloseable {

  private static final byte[] STRUCTURED = JsonEvent.CONTENT_TYPE.getBytes(UTF_8);
  private static final long FIRST_BACKOFF_MS = 200;
  private static final long CONNECTED_CHECK_MS = 100;
  private static final long PERMIT_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long LONGEST_BACKOFF_MS = 30_000;

  /** With less time than this, a refusal is a better answer than a missing receipt. */
  private static final long LAST_TRY_MS = 1_000;

  /** How long one request may keep others from being sent, if its topic or the broker is away. */
  private static final int LONGEST_BLOCK_MS = 5_000;

  /** The largest value, and room for its key and headers. */
  private static final int MAX_REQUEST_BYTES = EventLimits.MAX_BYTES + (1 << 20);

  private final ClientConfig config;
  private final String topic;
  private final KafkaProducer<byte[], byte[]> producer;
  private final ScheduledExecutorService timer = executor("escapement-client-timer");
  private final ScheduledExecutorService sender = executor("escapement-client-sender");
  private final Pace pace = new Pace(sender, this::send);
  private final AnswerReader answers;
  private final SendOrder order = new SendOrder(this::beginInBackground);
  private final KeyOrder keys = new KeyOrder(this::beginInBackground);
  private final Semaphore room;

  /** For what must not wait behind requests that are paced. */
  private final Semaphore reserve;

  private final Set<Pending> inFlight = ConcurrentHashMap.newKeySet();
  private volatile boolean away;
  private volatile boolean closed;

  private EscapementClient(ClientConfig config) {
    this.config = config;
    this.topic = config.prefix() + ".requests";
    this.room = new Semaphore(config.maxInFlight());
    this.reserve = new Semaphore(config.maxInFlight());
    int deadline = (int) Math.min(config.deadline().toMillis(), Integer.MAX_VALUE);
    Map<String, Object> properties = new HashMap<>();
    properties.put(ProducerConfig.LINGER_MS_CONFIG, 2);
    properties.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MAX_REQUEST_BYTES);
    properties.putAll(config.kafka());
    properties.put(ProducerConfig.ACKS_CONFIG, "all");
    properties.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
    properties.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, Math.min(deadline, LONGEST_BLOCK_MS));
    properties.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, Math.clamp(deadline / 3, 1, 30_000));
    properties.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, deadline);
    try {
      this.producer =
          new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
    } catch (KafkaException e) {
      throw ClientFailures.settings(e);
    }
    try {
      this.answers = new AnswerReader(config.kafka(), config.prefix(), pace);
    } catch (RuntimeException e) {
      producer.close(Duration.ZERO);
      timer.shutdownNow();
      sender.shutdownNow();
      throw e;
    }
  }

  /**
   * Connects.
   *
   * @throws KafkaException if no broker answers within ten seconds, or Kafka refuses the login or
   *     hides the receipts
   * @throws IllegalArgumentException if Kafka's settings are not valid
   * @throws IllegalStateException if the topics are missing
   */
  public static EscapementClient create(ClientConfig config) {
    EscapementClient client = new EscapementClient(config);
    try {
      client.answers.requireConnected();
      return client;
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }

  /**
   * The same without waiting for Kafka. Requests are sent when it answers, or get an answer that
   * says why they were not.
   *
   * @throws IllegalArgumentException if Kafka's settings are not valid
   */
  public static EscapementClient connectInBackground(ClientConfig config) {
    return new EscapementClient(config);
  }

  /**
   * Sends a request. Waits while too many are in flight.
   *
   * <p>An event of the type {@code escapement.cancel} or {@code escapement.reschedule} is sent as
   * {@link #cancel} and {@link #reschedule} do. If it had its full effect, the receipt is {@code
   * Accepted} or {@code Replay}, with the ledger's results as the states of its tasks. Otherwise it
   * is {@code Invalid}, and the reason lists the results, such as NOT_FOUND.
   *
   * @return never fails: trouble with Kafka is a receipt too
   * @throws IllegalStateException if this client is closed
   */
  public CompletableFuture<Receipt> submit(Request request) {
    CompletableFuture<Receipt> receipt = receipt(request);
    return request.isCommand() ? receipt.thenApply(Commands::receipt) : receipt;
  }

  /**
   * Sends a request, and answers with what becomes of it.
   *
   * @param within the time for all of it; then the outcome is {@link Outcome.State#OPEN}, and the
   *     task goes on
   */
  public CompletableFuture<Outcome> run(Request request, Duration within) {
    requireOpen();
    if (request.isCommand()) {
      return start(request, false, within).thenApply(EscapementClient::commandOutcome);
    }
    return start(request, true, within);
  }

  private static Outcome commandOutcome(Outcome outcome) {
    Receipt receipt = Commands.receipt(outcome.receipt());
    Outcome.State state =
        receipt instanceof Receipt.Invalid ? Outcome.State.NOT_ACCEPTED : outcome.state();
    return new Outcome(receipt, Receipts.isAccepted(receipt) ? Outcome.State.DONE : state, null);
  }

  /**
   * Cancels the request with this one's source and id, for all its recipients. If this client still
   * holds it, it is not sent, and its receipt is {@link Receipt.Unsent}.
   *
   * @return never fails: trouble with Kafka is a result too
   * @throws IllegalArgumentException if it is an event whose source or id can't be read
   * @throws IllegalStateException if this client is closed
   */
  public CompletableFuture<CancelResult> cancel(Request request) {
    return receipt(command(Commands.cancel(request, null), request))
        .thenApply(Commands::cancelResult);
  }

  /** Like {@link #cancel(Request)}, with a reason for the history and the outcome. */
  public CompletableFuture<CancelResult> cancel(Request request, String reason) {
    Request command = Commands.cancel(request, Objects.requireNonNull(reason, "reason"));
    return receipt(command(command, request)).thenApply(Commands::cancelResult);
  }

  /**
   * Like {@link #cancel(Request)}. With tenant topics, the request must be of the client's tenant.
   * A request with a {@link Request#key} is in another partition, so this may overtake one that
   * another client has sent.
   */
  public CompletableFuture<CancelResult> cancel(String source, String id) {
    return cancel(identity(source, id));
  }

  /**
   * Changes the due time of the request with this one's source and id, for all its recipients.
   *
   * @param due a time in the past means now
   * @return never fails: trouble with Kafka is a result too
   * @throws IllegalArgumentException if it is an event whose source or id can't be read
   * @throws IllegalStateException if this client is closed
   */
  public CompletableFuture<RescheduleResult> reschedule(Request request, Instant due) {
    return receipt(command(Commands.reschedule(request, due), request))
        .thenApply(Commands::rescheduleResult);
  }

  /**
   * Like {@link #reschedule(Request, Instant)}. With tenant topics, the request must be of the
   * client's tenant. This may overtake a request with a {@link Request#key} that another client has
   * sent.
   */
  public CompletableFuture<RescheduleResult> reschedule(String source, String id, Instant due) {
    return reschedule(identity(source, id), due);
  }

  private static Request identity(String source, String id) {
    return Request.of("").source(source).id(id);
  }

  /** Sends it to the topic of its request. */
  private Request command(Request command, Request request) {
    return command.tenant(tenant(request));
  }

  private String tenant(Request request) {
    // On a tenant's own topic, ingest takes the tenant from the topic and not from the event.
    return request.isStructured() && config.tenantTopics()
        ? config.tenant()
        : request.attributes().getOrDefault("tenant", config.tenant());
  }

  private CompletableFuture<Receipt> receipt(Request request) {
    return start(request, false, config.deadline()).thenApply(Outcome::receipt);
  }

  private CompletableFuture<Outcome> start(Request request, boolean untilEnd, Duration within) {
    Receipt refusal = request.refusal();
    if (refusal != null) {
      requireOpen();
      return CompletableFuture.completedFuture(
          new Outcome(refusal, Outcome.State.NOT_ACCEPTED, null));
    }
    String tenant = tenant(request);
    String destination = config.tenantTopics() ? topic + "." + tenant : topic;
    Pending pending = new Pending(request, tenant, destination, untilEnd, within, this::decided);
    if (!pending.isCommand) {
      // Before the waits below, so that another thread's command does not overtake it.
      order.reserve(pending);
    }
    if (untilEnd) {
      if (!answers.awaitOutcomes(config.deadline())) {
        return giveUp(pending, "outcomes can't be read: " + answers.trouble(pending));
      }
      pending.startDeadline();
    }
    Semaphore permits;
    try {
      permits = acquirePermit(pending);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return giveUp(pending, "interrupted while too many were in flight");
    }
    if (permits == null) {
      String reason = config.maxInFlight() + " requests are still in flight";
      String trouble = answers.trouble(pending);
      return giveUp(
          pending, trouble == null ? reason : reason + "; receipts can't be read: " + trouble);
    }
    // After the wait above: nobody would answer a request that comes during close().
    if (closed) {
      var unused = giveUp(pending, "this client is closed");
      requireOpen();
    }
    inFlight.add(pending);
    ScheduledFuture<?> deadline =
        timer.schedule(
            () -> expire(pending), pending.deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    keys.add(pending);
    boolean first = order.add(pending);
    var unused =
        pending.answer.thenRun(
            () -> {
              deadline.cancel(false);
              inFlight.remove(pending);
              permits.release();
              pace.decided(pending);
              order.changed(pending);
              keys.changed(pending);
            });
    if (first) {
      begin(pending);
    }
    // The caller's code must not run on threads that others wait for.
    return pending.answer.thenApplyAsync(outcome -> outcome, Thread::startVirtualThread);
  }

  /** Returns where the permit is from; null if it was cancelled or none became free in time. */
  private @Nullable Semaphore acquirePermit(Pending pending) throws InterruptedException {
    long endNanos = System.nanoTime() + config.deadline().toNanos();
    do {
      // In rounds, because the requests in flight may be refused and paced meanwhile.
      boolean passes =
          pending.isCommand
              || (room.availablePermits() == 0 && pace.holdsOnlyOthersThan(pending.tenant));
      Semaphore permits = passes ? reserve : room;
      if (permits.tryAcquire(
          Math.min(PERMIT_CHECK_NANOS, endNanos - System.nanoTime()), TimeUnit.NANOSECONDS)) {
        return permits;
      }
    } while (endNanos - System.nanoTime() > 0 && !pending.answer.isDone());
    return null;
  }

  private void beginInBackground(Pending pending) {
    sender.execute(() -> begin(pending));
  }

  private void begin(Pending pending) {
    if (pending.answer.isDone() || !keys.askForTurn(pending)) {
      return;
    }
    if (!answers.isConnected()) {
      var unused = sender.schedule(() -> begin(pending), CONNECTED_CHECK_MS, TimeUnit.MILLISECONDS);
      return;
    }
    for (String key : pending.request().answerKeys(pending.tenant)) {
      answers.expect(key, pending);
      var unused = pending.answer.thenRun(() -> answers.forget(key, pending));
    }
    if (pending.request().hidesIdentity()) {
      answers.expectAnyKey(pending);
    }
    if (pending.isCommand) {
      // It needs no room.
      send(pending);
      return;
    }
    Receipt.Refused full = config.whenFull() == WhenFull.FAIL ? pace.refusal(pending.tenant) : null;
    if (full != null) {
      pending.finish(full);
    } else if (config.whenFull() == WhenFull.WAIT) {
      pace.send(pending);
    } else {
      send(pending);
    }
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("this client is closed");
    }
  }

  /** Ends one that is not in flight. If it was cancelled meanwhile, that is its answer. */
  private CompletableFuture<Outcome> giveUp(Pending pending, String reason) {
    pending.finish(new Receipt.Unsent(reason));
    order.changed(pending);
    return pending.answer;
  }

  /** Callers don't wait for a broker that is known to be away. */
  private void send(Pending pending) {
    if (away) {
      sender.execute(() -> trySend(pending));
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
    boolean again = false;
    try {
      Future<?> record =
          producer.send(
              record(pending),
              (at, error) -> {
                if (error == null) {
                  sent(pending, at);
                } else if (!isAway(error)) {
                  pending.failed(error);
                }
              });
      again = record.state() == Future.State.FAILED && isAway(record.exceptionNow());
      away = again;
    } catch (RuntimeException e) {
      pending.failed(e);
    }
    pending.sendReturned(send, !again);
    if (again && !pending.endIfWithdrawn()) {
      sender.execute(() -> trySend(pending));
    }
    order.changed(pending);
    keys.changed(pending);
  }

  /** A missing topic is the cause of a timeout, a missing broker is not. */
  private static boolean isAway(Throwable error) {
    return error instanceof TimeoutException && error.getCause() == null;
  }

  private void sent(Pending pending, RecordMetadata at) {
    pending.sent(at);
    String position = AnswerReader.position(at.topic(), at.partition(), at.offset());
    answers.expectAt(position, pending);
    var unused = pending.answer.thenRun(() -> answers.forget(position, pending));
  }

  private ProducerRecord<byte[], byte[]> record(Pending pending) {
    Request request = pending.request();
    String key = pending.recordKey();
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(
            pending.topic,
            null,
            request.isStructured() ? pending.submittedMillis : null,
            key == null ? null : key.getBytes(UTF_8),
            request.value());
    if (request.isStructured()) {
      record.headers().add("content-type", STRUCTURED);
      return record;
    }
    record.headers().add("ce_tenant", pending.tenant.getBytes(UTF_8));
    request
        .attributes()
        .forEach(
            (name, value) -> {
              if (!name.equals("tenant")) {
                String header = name.equals("datacontenttype") ? "content-type" : "ce_" + name;
                record.headers().add(header, value.getBytes(UTF_8));
              }
            });
    return record;
  }

  private void decided(Pending pending, Receipt receipt) {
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
    if (config.whenFull() == WhenFull.FAIL) {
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
    if (config.whenFull() == WhenFull.WAIT) {
      pace.sendAgain(pending, pause);
    } else {
      var unused = sender.schedule(() -> send(pending), pause.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private void expire(Pending pending) {
    pending.expire(answers.trouble(pending), pace.refusal(pending.tenant));
  }

  /**
   * Waits for the answers to what was submitted, at most the deadline. Then the others get one that
   * says what is known; tasks go on.
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    List<CompletableFuture<?>> open = new ArrayList<>();
    inFlight.forEach(pending -> open.add(pending.answer));
    var unused =
        CompletableFuture.allOf(open.toArray(CompletableFuture[]::new))
            .completeOnTimeout(null, config.deadline().toMillis(), TimeUnit.MILLISECONDS)
            .join();
    inFlight.forEach(this::expire);
    producer.close(Duration.ofSeconds(1));
    answers.close();
    timer.shutdownNow();
    sender.shutdownNow();
  }

  private static ScheduledExecutorService executor(String name) {
    ThreadFactory daemon = task -> Thread.ofPlatform().daemon().name(name).unstarted(task);
    ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, daemon);
    executor.setRemoveOnCancelPolicy(true);
    return executor;
  }
}
