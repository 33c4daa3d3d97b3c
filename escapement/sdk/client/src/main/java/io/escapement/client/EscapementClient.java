package io.escapement.client;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import org.apache.kafka.common.KafkaException;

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

  private final ClientConfig config;
  private final RequestSender sender;
  private final InFlightRequests inFlight;

  private EscapementClient(ClientConfig config) {
    this.config = config;
    this.sender = new RequestSender(config, executor("escapement-client-sender"));
    this.inFlight = new InFlightRequests(config, sender, executor("escapement-client-timer"));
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
      client.sender.answers().requireConnected();
      return client;
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
  }

  /**
   * Like {@link #create}, but does not wait for Kafka. Requests are sent when it answers, or get an
   * answer that says why they were not.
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
   * Sends a request, and returns its outcome.
   *
   * @param within the time limit for the receipt and the outcome; after it, the outcome is {@link
   *     Outcome.State#OPEN}, and the task goes on
   */
  public CompletableFuture<Outcome> run(Request request, Duration within) {
    inFlight.requireOpen();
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

  /** A command goes to the topic of its request. */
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
      inFlight.requireOpen();
      return CompletableFuture.completedFuture(
          new Outcome(refusal, Outcome.State.NOT_ACCEPTED, null));
    }
    String tenant = tenant(request);
    String topic = config.prefix() + ".requests" + (config.tenantTopics() ? "." + tenant : "");
    return inFlight.start(new Pending(request, tenant, topic, untilEnd, within, sender::decided));
  }

  /**
   * Waits for the answers to what was submitted, at most the deadline. Requests that are still open
   * then get an answer that says what is known; their tasks continue.
   */
  @Override
  public void close() {
    inFlight.close();
  }

  private static ScheduledExecutorService executor(String name) {
    ThreadFactory daemon = task -> Thread.ofPlatform().daemon().name(name).unstarted(task);
    ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, daemon);
    executor.setRemoveOnCancelPolicy(true);
    return executor;
  }
}
