package io.escapement.dispatcher.limits;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.core.IntervalFunction;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A circuit breaker for each channel and destination, so that a provider's outage does not use up
 * the retries of its tasks. Thread-safe. Beyond {@value #MAX_DESTINATIONS} destinations, working
 * ones are forgotten.
 */
public final class Breakers {

  private record Key(String channel, String destination) {
    @Override
    public String toString() {
      return destination.isEmpty() ? channel : channel + " to " + destination;
    }
  }

  /** Allows one call. Its holder must call {@link #report} or {@link #cancel}. */
  public static final class CallPermit {
    private final @Nullable CircuitBreaker breaker;
    private final AtomicBoolean used = new AtomicBoolean();

    private CallPermit(@Nullable CircuitBreaker breaker) {
      this.breaker = breaker;
    }

    public void report(boolean success, long tookNanos) {
      if (breaker != null && used.compareAndSet(false, true)) {
        if (success) {
          breaker.onSuccess(tookNanos, TimeUnit.NANOSECONDS);
        } else {
          breaker.onError(tookNanos, TimeUnit.NANOSECONDS, new IllegalStateException("failed"));
        }
      }
    }

    /** The call was not made. Has no effect after {@link #report}. */
    public void cancel() {
      if (breaker != null && used.compareAndSet(false, true)) {
        breaker.releasePermission();
      }
    }
  }

  private static final class Entry {
    final CircuitBreaker breaker;
    final AtomicInteger openingsInRow = new AtomicInteger();
    volatile long openUntilNanos;

    Entry(CircuitBreaker breaker) {
      this.breaker = breaker;
    }
  }

  static final int MAX_DESTINATIONS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(Breakers.class);
  private static final int PROBES = 3;
  private static final int MAX_PAUSE_FACTOR = 32;

  /** A half-open breaker opens again if its trial calls have not reported within this time. */
  private static final Duration PROBE_LIMIT = Duration.ofMinutes(2);

  private final Outages outages;
  private final LongSupplier nanoClock;
  private final IntervalFunction pauses;
  private final CircuitBreakerConfig config;
  private final Map<Key, Entry> breakers = new ConcurrentHashMap<>();

  public Breakers(Outages outages, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.outages = outages;
    int calls = Math.max(1, outages.calls());
    long pauseMillis = Math.max(1, outages.pause().toMillis());
    this.pauses =
        IntervalFunction.ofExponentialBackoff(pauseMillis, 2, pauseMillis * MAX_PAUSE_FACTOR);
    long startNanos = nanoClock.getAsLong();
    InstantSource monotonic = () -> Instant.EPOCH.plusNanos(nanoClock.getAsLong() - startNanos);
    this.config =
        CircuitBreakerConfig.custom()
            .clock(monotonic.withZone(ZoneOffset.UTC))
            .slidingWindow(calls, calls, CircuitBreakerConfig.SlidingWindowType.COUNT_BASED)
            .failureRateThreshold(50)
            .permittedNumberOfCallsInHalfOpenState(Math.min(PROBES, calls))
            .waitIntervalFunctionInOpenState(pauses)
            .maxWaitDurationInHalfOpenState(PROBE_LIMIT)
            .build();
  }

  /** Returns null during an outage. */
  public @Nullable CallPermit tryAcquire(String channel, String destination) {
    if (outages.calls() == 0) {
      return new CallPermit(null);
    }
    Key key = new Key(channel, destination);
    Entry entry = breakers.get(key);
    if (entry == null) {
      forgetWorking();
      entry = breakers.computeIfAbsent(key, this::create);
    }
    return entry.breaker.tryAcquirePermission() ? new CallPermit(entry.breaker) : null;
  }

  /**
   * A lower bound for how many calls {@link #tryAcquire} would allow now. It starts no trial calls,
   * so the state of a breaker without tasks does not change.
   */
  int room(String channel) {
    Entry entry = breakers.get(new Key(channel, ""));
    CircuitBreaker.State state = entry == null ? null : entry.breaker.getState();
    if (entry == null || state == CircuitBreaker.State.CLOSED) {
      return Integer.MAX_VALUE;
    } else if (state == CircuitBreaker.State.OPEN) {
      return nanoClock.getAsLong() - entry.openUntilNanos > 0 ? 1 : 0;
    } else if (!entry.breaker.tryAcquirePermission()) {
      return 0;
    }
    entry.breaker.releasePermission();
    return 1;
  }

  /** How long the outage lasts at least; the shortest pause if the destination is being probed. */
  public Duration remaining(String channel, String destination) {
    Entry entry = breakers.get(new Key(channel, destination));
    Duration remaining =
        entry == null
            ? Duration.ZERO
            : Duration.ofNanos(entry.openUntilNanos - nanoClock.getAsLong());
    return remaining.compareTo(outages.pause()) < 0 ? outages.pause() : remaining;
  }

  /** The channels and destinations that are not called for now, or only to see if they work. */
  public List<String> open() {
    return breakers.entrySet().stream()
        .filter(entry -> entry.getValue().breaker.getState() != CircuitBreaker.State.CLOSED)
        .map(entry -> entry.getKey().toString())
        .sorted()
        .toList();
  }

  int size() {
    return breakers.size();
  }

  private void forgetWorking() {
    if (breakers.size() >= MAX_DESTINATIONS) {
      breakers.values().removeIf(one -> one.breaker.getState() == CircuitBreaker.State.CLOSED);
      if (breakers.size() >= MAX_DESTINATIONS) {
        breakers.clear();
      }
    }
  }

  private Entry create(Key key) {
    CircuitBreaker breaker = CircuitBreaker.of(key.toString(), config);
    Entry entry = new Entry(breaker);
    breaker
        .getEventPublisher()
        .onStateTransition(
            event -> {
              switch (event.getStateTransition().getToState()) {
                case OPEN -> {
                  long pauseMillis = pauses.apply(entry.openingsInRow.incrementAndGet());
                  entry.openUntilNanos =
                      nanoClock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(pauseMillis);
                  LOG.warn(
                      "channel {} is failing; its circuit breaker is open for {} ms",
                      key,
                      pauseMillis);
                }
                case CLOSED -> {
                  entry.openingsInRow.set(0);
                  LOG.info("channel {} works again", key);
                }
                default -> LOG.debug("channel {}: {}", key, event.getStateTransition());
              }
            });
    return entry;
  }
}
