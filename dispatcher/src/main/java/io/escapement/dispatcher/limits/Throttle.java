package io.escapement.dispatcher.limits;

import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.Route;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
    LaneLimit limit;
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

    int room() {
      // More may be running than a lowered limit allows.
      return (int) Math.min(Math.max(0, limit.concurrency() - running), tokens);
    }

    /** Until there is a token; {@link Long#MAX_VALUE} if a permit must be released first. */
    long idleNanos(long nowNanos) {
      if (running >= limit.concurrency()) {
        return Long.MAX_VALUE;
      }
      refill(nowNanos);
      return tokens >= 1 ? 0 : (long) Math.ceil((1 - tokens) / limit.perSecond() * NANOS);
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
  private final Permit none = new Permit(List.of(), null);
  private volatile Runnable onRelease = () -> {};

  private volatile Set<String> external;
  private final Lock claiming = new ReentrantLock(true);

  public Throttle(
      LaneLimits limits,
      Set<String> externalChannels,
      Breakers breakers,
      long nowNanos,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.breakers = breakers;
    this.external = Set.copyOf(externalChannels);
    limits.kinds().forEach((kind, limit) -> kinds.put(kind, new Bucket(limit, nowNanos)));
    limits.channels().forEach((name, limit) -> channels.put(name, new Bucket(limit, nowNanos)));
  }

  /** Sets what runs after each release, on the releasing thread. */
  public void onRelease(Runnable action) {
    onRelease = action;
  }

  /** Adds an external channel, or changes the concurrency of one. */
  public synchronized void serve(String channel, LaneLimit limit) {
    Bucket bucket =
        channels.computeIfAbsent(channel, name -> new Bucket(limit, nanoClock.getAsLong()));
    bucket.limit = limit;
    external = Stream.concat(external.stream(), Stream.of(channel)).collect(Collectors.toSet());
  }

  private boolean isUnlimited() {
    return kinds.isEmpty() && channels.isEmpty() && external.isEmpty();
  }

  /** For a task that does not start. */
  public Permit none() {
    return none;
  }

  public boolean isExternal(String channel) {
    return external.contains(channel);
  }

  /**
   * Runs a claim, from asking for {@link #room} to acquiring permits. Queues take turns if they
   * share limits.
   */
  public boolean inTurn(BooleanSupplier claim) throws InterruptedException {
    if (isUnlimited()) {
      return claim.getAsBoolean();
    }
    claiming.lockInterruptibly();
    try {
      return claim.getAsBoolean();
    } finally {
      claiming.unlock();
    }
  }

  /** How many tasks can start now, of at most {@code tasks}, if {@code handlers} are free. */
  public synchronized ClaimRoom room(int tasks, int handlers, long nowNanos) {
    Map<String, Integer> byChannel = rooms(channels, nowNanos);
    long all = handlers;
    for (String name : external) {
      all += byChannel.merge(name, breakers.room(name), Math::min);
    }
    return new ClaimRoom(
        (int) Math.min(tasks, all), handlers, rooms(kinds, nowNanos), byChannel, external);
  }

  private static Map<String, Integer> rooms(Map<String, Bucket> buckets, long nowNanos) {
    Map<String, Integer> rooms = new HashMap<>();
    buckets.forEach(
        (name, bucket) -> {
          bucket.refill(nowNanos);
          rooms.put(name, bucket.room());
        });
    return rooms;
  }

  /**
   * How long to wait until a rate limit or an outage may allow a kind or channel that has no {@code
   * room}; {@link Long#MAX_VALUE} if only the release of a permit can.
   */
  public synchronized long idleNanos(ClaimRoom room, long nowNanos) {
    long idle = Long.MAX_VALUE;
    for (Map.Entry<String, Bucket> kind : kinds.entrySet()) {
      if (room.kinds().getOrDefault(kind.getKey(), 1) <= 0) {
        idle = Math.min(idle, kind.getValue().idleNanos(nowNanos));
      }
    }
    for (Map.Entry<String, Integer> channel : room.channels().entrySet()) {
      Bucket bucket = channels.get(channel.getKey());
      if (breakers.room(channel.getKey()) == 0) {
        idle = Math.min(idle, OUTAGE_RETRY_NANOS);
      } else if (channel.getValue() <= 0) {
        idle = Math.min(idle, bucket == null ? 0 : bucket.idleNanos(nowNanos));
      }
    }
    return idle;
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

  /** Returns null if the route's next task must wait. */
  public synchronized @Nullable Permit tryAcquire(Route route, long nowNanos) {
    List<Bucket> buckets = buckets(route, nowNanos);
    if (!buckets.stream().allMatch(Bucket::isOpen)) {
      return null;
    }
    Breakers.CallPermit callPermit = null;
    if (isExternal(route.channel())) {
      callPermit = breakers.tryAcquire(route.channel(), "");
      if (callPermit == null) {
        return null;
      }
    }
    for (Bucket bucket : buckets) {
      bucket.running++;
      bucket.tokens--;
    }
    return new Permit(buckets, callPermit);
  }

  private List<Bucket> buckets(Route route, long nowNanos) {
    List<Bucket> buckets = new ArrayList<>(2);
    for (@Nullable Bucket bucket :
        new @Nullable Bucket[] {kinds.get(route.kind()), channels.get(route.channel())}) {
      if (bucket != null) {
        bucket.refill(nowNanos);
        buckets.add(bucket);
      }
    }
    return buckets;
  }
}
