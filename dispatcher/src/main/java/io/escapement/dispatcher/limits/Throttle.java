package io.escapement.dispatcher.limits;

import io.escapement.ledger.dispatch.Lane;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the {@link LaneLimits} and holds back channels that fail. A task needs a permit to start
 * and releases it when its handler or call has ended. Rates are token buckets that hold one
 * second's tokens. Thread-safe; all times are of the monotonic clock.
 */
public final class Throttle {

  private static final double NANOS = 1e9;
  private static final long OUTAGE_RETRY_NANOS = 100_000_000;

  /** One limit and its current use. */
  private static final class Bucket {
    final LaneLimit limit;
    final double capacity;
    int running;
    double tokens;
    long refilledNanos;

    Bucket(LaneLimit limit, long nowNanos) {
      this.limit = limit;
      this.capacity = Math.max(1, limit.perSecond());
      this.tokens = capacity;
      this.refilledNanos = nowNanos;
    }

    void refill(long nowNanos) {
      if (!Double.isInfinite(limit.perSecond())) {
        add((nowNanos - refilledNanos) / NANOS * limit.perSecond());
        refilledNanos = nowNanos;
      }
    }

    void add(double more) {
      tokens = Math.min(capacity, tokens + more);
    }

    boolean isOpen() {
      return running < limit.concurrency() && tokens >= 1;
    }

    /** When there is a token; {@link Long#MAX_VALUE} if a permit must be released first. */
    long nextNanos() {
      if (running >= limit.concurrency()) {
        return Long.MAX_VALUE;
      }
      return refilledNanos + (long) Math.ceil(Math.max(0, 1 - tokens) / limit.perSecond() * NANOS);
    }
  }

  /** Allows one task to start. */
  public final class Permit {
    private final List<Bucket> buckets;
    private final Breakers.@Nullable CallPermit callPermit;
    private boolean released;

    private Permit(List<Bucket> buckets, Breakers.@Nullable CallPermit callPermit) {
      this.buckets = buckets;
      this.callPermit = callPermit;
    }

    /** Allows the call to the task's external channel; null for other channels. */
    public Breakers.@Nullable CallPermit callPermit() {
      return callPermit;
    }

    public boolean hasRate() {
      return buckets.stream().anyMatch(bucket -> Double.isFinite(bucket.limit.perSecond()));
    }

    /** Has no effect the second time. */
    public void release() {
      if (buckets.isEmpty()) {
        return;
      }
      synchronized (Throttle.this) {
        if (!released) {
          released = true;
          buckets.forEach(bucket -> bucket.running--);
        }
      }
      onRelease.run();
    }

    /** Releases the permit of a task that did not start, which then does not count for rates. */
    public void cancel() {
      synchronized (Throttle.this) {
        if (released) {
          return;
        }
        buckets.forEach(bucket -> bucket.add(1));
        release();
      }
      if (callPermit != null) {
        callPermit.cancel();
      }
    }
  }

  private final Map<String, Bucket> kinds = new HashMap<>();
  private final LongSupplier nanoClock;
  private final Map<String, Bucket> channels = new HashMap<>();
  private final Breakers breakers;
  private final Permit unlimited = new Permit(List.of(), null);
  private volatile Runnable onRelease = () -> {};

  /** The external channels, each with the time of its next try after an outage. */
  private final Map<String, Long> external = new HashMap<>();

  public Throttle(
      LaneLimits limits,
      Set<String> externalChannels,
      Breakers breakers,
      long nowNanos,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.breakers = breakers;
    externalChannels.forEach(name -> external.put(name, nowNanos));
    limits.kinds().forEach((kind, limit) -> kinds.put(kind, new Bucket(limit, nowNanos)));
    limits.channels().forEach((name, limit) -> channels.put(name, new Bucket(limit, nowNanos)));
  }

  /** Sets what runs after each release, on the releasing thread. */
  public void onRelease(Runnable action) {
    onRelease = action;
  }

  /** Whether there are neither limits nor external channels. */
  public boolean isUnlimited() {
    return limits() == 0 && external.isEmpty();
  }

  /** The permit of every task if the throttle {@link #isUnlimited}. */
  Permit unlimited() {
    return unlimited;
  }

  public boolean isExternal(String channel) {
    return external.containsKey(channel);
  }

  int limits() {
    return kinds.size() + channels.size();
  }

  boolean limitsKind(String kind) {
    return kinds.containsKey(kind);
  }

  /** The kinds and channels whose limit is reached. */
  public synchronized List<String> full() {
    List<String> full = new ArrayList<>();
    kinds.forEach((kind, bucket) -> addIfFull("limit of kind " + kind, bucket, full));
    channels.forEach((name, bucket) -> addIfFull("limit of channel " + name, bucket, full));
    return full;
  }

  private void addIfFull(String name, Bucket bucket, List<String> full) {
    bucket.refill(nanoClock.getAsLong());
    if (!bucket.isOpen()) {
      full.add(name);
    }
  }

  /** Whether a lane that must wait does so for its kind's limit, not for its channel. */
  synchronized boolean isHeldByKind(Lane lane, long nowNanos) {
    Bucket bucket = kinds.get(lane.kind());
    if (bucket == null) {
      return false;
    }
    bucket.refill(nowNanos);
    boolean channelCanHold = channels.containsKey(lane.channel()) || isExternal(lane.channel());
    return !bucket.isOpen() || !channelCanHold;
  }

  /** Returns null if the lane's next task must wait. */
  public synchronized @Nullable Permit tryAcquire(Lane lane, long nowNanos) {
    List<Bucket> buckets = buckets(lane, nowNanos);
    if (!buckets.stream().allMatch(Bucket::isOpen)) {
      return null;
    }
    Breakers.CallPermit callPermit = null;
    if (isExternal(lane.channel())) {
      callPermit = breakers.tryAcquire(lane.channel(), "");
      if (callPermit == null) {
        external.put(lane.channel(), nowNanos + OUTAGE_RETRY_NANOS);
        return null;
      }
    }
    for (Bucket bucket : buckets) {
      bucket.running++;
      bucket.tokens--;
    }
    return new Permit(buckets, callPermit);
  }

  /**
   * When the lane's next task may start, by rates and outages; {@link Long#MAX_VALUE} if a permit
   * must be released first.
   */
  synchronized long nextNanos(Lane lane, long nowNanos) {
    long byLimits =
        buckets(lane, nowNanos).stream().mapToLong(Bucket::nextNanos).max().orElse(nowNanos);
    return Math.max(byLimits, external.getOrDefault(lane.channel(), byLimits));
  }

  private List<Bucket> buckets(Lane lane, long nowNanos) {
    List<Bucket> buckets = new ArrayList<>(2);
    for (@Nullable Bucket bucket :
        new @Nullable Bucket[] {kinds.get(lane.kind()), channels.get(lane.channel())}) {
      if (bucket != null) {
        bucket.refill(nowNanos);
        buckets.add(bucket);
      }
    }
    return buckets;
  }
}
