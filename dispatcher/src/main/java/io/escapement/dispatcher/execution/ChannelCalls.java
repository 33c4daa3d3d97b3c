package io.escapement.dispatcher.execution;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.Snooze;
import io.escapement.api.Task;
import io.escapement.dispatcher.limits.Breakers;
import io.escapement.dispatcher.limits.Breakers.CallPermit;
import io.escapement.ledger.Contract;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the calls of external channels, each on a virtual thread, and records their results.
 *
 * <p>A call starts only if it will time out before its lease ends. A lost lease or a cancellation
 * does not interrupt it, because its result matters either way. A call that times out is
 * interrupted and recorded, but keeps its permit until it returns, so that a channel that hangs
 * delays no other. Thread-safe.
 */
public final class ChannelCalls {

  private static final Logger LOG = LoggerFactory.getLogger(ChannelCalls.class);

  /** How many calls in a row with refused credentials pause the channel. */
  private static final int UNAUTHORIZED_LIMIT = 5;

  private static final Duration MAX_MARGIN = Duration.ofSeconds(1);
  private static final long RESULT_AFTER_STOP_MILLIS = 500;
  private static final double POSTPONE_SPREAD = 0.2;

  /** An interceptor has kept a call from being made, so its outcome is not unknown. */
  private static final class NotCalled extends Exception {
    private static final long serialVersionUID = 1L;

    NotCalled(Throwable cause) {
      super(cause);
    }
  }

  private final Function<String, Channel> channels;
  private final Interceptors interceptors;
  private final LongSupplier nanoClock;
  private final Breakers breakers;
  private final DispatchLedger ledger;
  private final ChannelContracts contracts;
  private final CallTimeouts timeouts;
  private final Completer completer;
  private final Counters counters;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("escapement-call-", 0).factory());
  private final HandlerFailures failures = new HandlerFailures();
  private final Set<InFlightTask> overdue = ConcurrentHashMap.newKeySet();
  private final Map<String, AtomicInteger> unauthorizedInRow = new ConcurrentHashMap<>();

  /**
   * Creates the calls of this process.
   *
   * @param channels finds a channel by its name
   */
  public ChannelCalls(
      Function<String, Channel> channels,
      Interceptors interceptors,
      Breakers breakers,
      DispatchLedger ledger,
      Completer completer,
      Counters counters,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.channels = channels;
    this.interceptors = interceptors;
    this.breakers = breakers;
    this.ledger = ledger;
    this.contracts = new ChannelContracts(ledger);
    this.timeouts = new CallTimeouts(ledger, nanoClock);
    this.completer = completer;
    this.counters = counters;
  }

  /** How many calls have timed out and not returned. */
  public int overdue() {
    return overdue.size();
  }

  void submit(InFlightTask task) {
    try {
      threads.execute(() -> run(task));
    } catch (RejectedExecutionException stopped) {
      completer.release(task);
    }
  }

  /** Interrupts running calls and waits for them; returns false if some still run. */
  public boolean stop(Duration atMost) throws InterruptedException {
    threads.shutdownNow();
    return threads.awaitTermination(atMost.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void run(InFlightTask task) {
    if (task.isStopped()) {
      completer.release(task);
      return;
    }
    ClaimedTask claimed = task.claimed();
    Task event;
    try {
      event = task.task();
    } catch (RuntimeException e) {
      // The event will never be readable, so report that without making a call.
      task.permit().cancel();
      completer.add(task, ChannelResult.unreadable(claimed, Texts.describe(e)));
      return;
    }
    Call call;
    Callable<ChannelResult> exchange;
    String destination;
    try {
      Channel channel = channels.apply(claimed.channel());
      Task given = channel instanceof RawEventReceiver ? task.rawTask() : event;
      call = new Call(given, claimed.address(), claimed.uncertain(), claimed.timeout());
      destination = channel.destination(call);
      exchange = prepare(claimed, channel, call);
    } catch (Throwable e) {
      postpone(task, failures.describe(claimed, e), MAX_MARGIN);
      return;
    }
    CallPermit permit = acquirePermit(task, destination);
    if (permit == null) {
      Duration outage = breakers.remaining(claimed.channel(), destination);
      double spread = 1 + ThreadLocalRandom.current().nextDouble() * POSTPONE_SPREAD;
      Duration pause = Duration.ofMillis((long) (outage.toMillis() * spread));
      postpone(task, "held back: " + destination + " fails", pause);
      return;
    }
    long start = nanoClock.getAsLong();
    ChannelResult result;
    try {
      result = call(task, exchange, call);
    } catch (NotCalled e) {
      // It says nothing about the provider, and may concern only one tenant.
      permit.cancel();
      task.endCall();
      completer.add(task, notCalled(claimed, Objects.requireNonNull(e.getCause())));
      return;
    }
    // A query changes nothing, so one that the stop has interrupted keeps its try.
    if (result == null || (threads.isShutdown() && result.seen().seen() == Seen.QUERY_FAILED)) {
      permit.cancel();
      completer.release(task);
      return;
    }
    if (result.seen().seen() == Seen.RELEASED) {
      // A snooze says nothing about the provider or our credentials.
      permit.cancel();
      task.endCall();
      completer.add(task, result.seen());
      return;
    }
    long took = nanoClock.getAsLong() - start;
    permit.report(result.works(), took);
    counters.called(claimed.channel(), took);
    task.endCall();
    completer.add(task, timeouts.explain(task, result.seen(), took));
    if (destination.isEmpty() && claimed.action() == ClaimedTask.Action.SEND) {
      countUnauthorized(claimed.channel(), result.unauthorized());
    }
  }

  private Observation notCalled(ClaimedTask claimed, Throwable cause) {
    Snooze snooze = HandlerResults.snoozeIn(cause);
    if (snooze != null) {
      return Observation.postponed(
          claimed.task(), claimed.attempt(), "snoozed for " + snooze.delay(), snooze.delay());
    }
    Seen seen = claimed.action() == ClaimedTask.Action.QUERY ? Seen.QUERY_FAILED : Seen.REFUSED;
    return threads.isShutdown()
        ? Observation.released(claimed.task(), claimed.attempt())
        : Observation.of(
            claimed.task(), claimed.attempt(), seen, failures.describe(claimed, cause));
  }

  /** Hands back a task whose call was not made, to be claimed again after a pause. */
  private void postpone(InFlightTask task, String why, Duration pause) {
    task.permit().cancel();
    completer.add(task, Observation.postponed(task.key().task(), task.key().attempt(), why, pause));
  }

  /** Returns null during an outage of the destination. */
  private @Nullable CallPermit acquirePermit(InFlightTask task, String destination) {
    CallPermit ofChannel = task.permit().callPermit();
    if (ofChannel != null) {
      if (destination.isEmpty()) {
        return ofChannel;
      }
      ofChannel.cancel();
    }
    return breakers.tryAcquire(task.claimed().channel(), destination);
  }

  /** Returns null if the call was not made: the dispatcher stops, or the lease ends too soon. */
  private @Nullable ChannelResult call(
      InFlightTask task, Callable<ChannelResult> exchange, Call call) throws NotCalled {
    ClaimedTask claimed = task.claimed();
    try {
      return callWithTimeout(task, exchange, call);
    } catch (RejectedExecutionException e) {
      return null;
    } catch (TimeoutException e) {
      return ChannelResult.unanswered(claimed, Seen.TIMEOUT, "no answer within " + call.timeout());
    } catch (InterruptedException e) {
      return ChannelResult.unanswered(
          claimed, Seen.IO_ERROR, "the dispatcher stopped before there was an answer");
    } catch (ExecutionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      if (cause instanceof NotCalled notCalled) {
        throw notCalled;
      }
      // Unchecked exceptions are bugs in the channel, so they get a stack trace.
      String why =
          cause instanceof RuntimeException || cause instanceof Error
              ? failures.describe(claimed, cause)
              : Texts.describe(cause);
      return ChannelResult.unanswered(claimed, Seen.IO_ERROR, why);
    }
  }

  /**
   * Makes the call on its own thread, so that the caller can continue if the call ignores its
   * timeout.
   */
  private @Nullable ChannelResult callWithTimeout(
      InFlightTask task, Callable<ChannelResult> exchange, Call call)
      throws InterruptedException, ExecutionException, TimeoutException, NotCalled {
    Duration margin = margin(task.claimed().lease(), call.timeout());
    Duration needed = call.timeout().plus(margin);
    // Set by the call when it starts, or by this thread so that it never will.
    AtomicBoolean decided = new AtomicBoolean();
    // Likewise, after the interceptors.
    AtomicBoolean called = new AtomicBoolean();
    CompletableFuture<@Nullable ChannelResult> result = new CompletableFuture<>();
    Future<?> running =
        threads.submit(
            () -> {
              if (task.leaseLeft().compareTo(needed) <= 0 || !decided.compareAndSet(false, true)) {
                result.complete(null);
                return;
              }
              try (AttemptContext context = new AttemptContext(task.claimed())) {
                interceptors.call(
                    call.task(),
                    () -> {
                      if (!called.compareAndSet(false, true)) {
                        throw new InterruptedException("the call's time is over");
                      }
                      ChannelResult answer = exchange.call();
                      context.ended(answer.seen().seen());
                      // Now, because an interceptor may yet use up the time.
                      result.complete(answer);
                      return answer;
                    });
              } catch (Throwable e) {
                result.completeExceptionally(called.get() ? e : new NotCalled(e));
              } finally {
                task.releasePermit();
                overdue.remove(task);
              }
            });
    try {
      return result.get(call.timeout().plus(margin.dividedBy(2)).toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      if (decided.compareAndSet(false, true)) {
        return null;
      }
      boolean inInterceptor = called.compareAndSet(false, true);
      overdue.add(task);
      if (result.isDone()) {
        overdue.remove(task);
      }
      running.cancel(true);
      if (inInterceptor) {
        throw new NotCalled(
            new TimeoutException("an interceptor has used up the timeout of " + call.timeout()));
      }
      throw e;
    } catch (InterruptedException e) {
      if (decided.compareAndSet(false, true)) {
        return null;
      }
      // The stop has interrupted the call too, but it may still have a result.
      try {
        return result.get(RESULT_AFTER_STOP_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException noResult) {
        throw e;
      }
    }
  }

  /**
   * Runs the steps that can fail before the call, so that their failure is not an unknown outcome.
   */
  private Callable<ChannelResult> prepare(ClaimedTask claimed, Channel channel, Call call) {
    if (channel instanceof DetailedChannel detailed) {
      if (claimed.action() == ClaimedTask.Action.SEND) {
        Contract contract = contracts.of(claimed.channel());
        return () -> ChannelResult.ofCall(claimed, detailed.sendDetailed(call, contract));
      }
      if (claimed.action() == ClaimedTask.Action.QUERY) {
        return () -> ChannelResult.ofQuery(claimed, detailed.queryDetailed(call));
      }
    }
    return () -> ChannelResult.call(claimed, channel, call);
  }

  private void countUnauthorized(String channel, @Nullable String why) {
    AtomicInteger inRow = unauthorizedInRow.computeIfAbsent(channel, name -> new AtomicInteger());
    if (why == null) {
      inRow.set(0);
    } else if (inRow.incrementAndGet() == UNAUTHORIZED_LIMIT) {
      inRow.set(0);
      String reason =
          "its provider refused our credentials " + UNAUTHORIZED_LIMIT + " times in a row: " + why;
      try {
        if (ledger.suspend(channel, reason)) {
          LOG.error(
              "channel {} is paused: {}. Correct the credentials, then resume it", channel, reason);
        }
      } catch (LedgerException e) {
        LOG.warn("channel {} could not be paused: {}", channel, Texts.oneLine(e));
      }
    }
  }

  /**
   * The part of the lease that is reserved for the claim and the completion: half of the time by
   * which the lease exceeds the timeout, at most {@link #MAX_MARGIN}.
   */
  private static Duration margin(Duration lease, Duration timeout) {
    Duration half = lease.minus(timeout).dividedBy(2);
    return half.compareTo(MAX_MARGIN) < 0 ? half : MAX_MARGIN;
  }
}
