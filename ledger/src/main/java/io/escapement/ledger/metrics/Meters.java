package io.escapement.ledger.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The meters of one part. Closing removes them from their registry. Names get the prefix {@code
 * escapement.} Thread-safe.
 */
public final class Meters implements AutoCloseable {

  /** Takes the place of names beyond the limit of a label. */
  private static final String OTHER = "other";

  private static final Duration[] BUCKETS = {
    Duration.ofMillis(2),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(25),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(250),
    Duration.ofSeconds(1),
    Duration.ofMillis(2_500),
    Duration.ofSeconds(10),
    Duration.ofSeconds(30),
    Duration.ofMinutes(5)
  };

  private static volatile boolean ownsGlobalRegistry;

  private final MeterRegistry registry;
  private final List<Meter> meters = new CopyOnWriteArrayList<>();
  private final List<Runnable> binders = new CopyOnWriteArrayList<>();

  public Meters(MeterRegistry registry) {
    this.registry = registry;
  }

  public void gauge(String name, String help, Supplier<Number> value, String... labels) {
    meters.add(
        Gauge.builder("escapement." + name, value)
            .description(help)
            .tags(labels)
            .register(registry));
  }

  /** A count that is kept elsewhere. */
  public void count(String name, String help, Supplier<Number> value, String... labels) {
    // The registry refers to this object weakly. The part that owns the object keeps it alive.
    meters.add(
        FunctionCounter.builder("escapement." + name, this, any -> value.get().doubleValue())
            .description(help)
            .tags(labels)
            .register(registry));
  }

  public Counter counter(String name, String help, String... labels) {
    Counter counter =
        Counter.builder("escapement." + name).description(help).tags(labels).register(registry);
    meters.add(counter);
    return counter;
  }

  public Timer timer(String name, String help, String... labels) {
    Timer timer = registered(registry, name, help, labels);
    meters.add(timer);
    return timer;
  }

  /** A timer that stays in its registry, so that several parts can share it. */
  public static Timer registered(
      MeterRegistry registry, String name, String help, String... labels) {
    return Timer.builder("escapement." + name)
        .description(help)
        .tags(labels)
        .serviceLevelObjectives(BUCKETS)
        .register(registry);
  }

  public DistributionSummary sizes(String name, String help, String... labels) {
    DistributionSummary summary =
        DistributionSummary.builder("escapement." + name)
            .description(help)
            .tags(labels)
            .register(registry);
    meters.add(summary);
    return summary;
  }

  /** Call it only if the process runs nothing but Escapement. */
  public static void ownGlobalRegistry() {
    ownsGlobalRegistry = true;
  }

  /** In an application, the meters of our Kafka clients and pools would collide with its own. */
  public static boolean takesLibraries(MeterRegistry registry) {
    return ownsGlobalRegistry || !registry.equals(Metrics.globalRegistry);
  }

  /**
   * Adds the meters of a library under its usual names, if the registry {@link #takesLibraries}.
   */
  public <B extends MeterBinder> void bind(Supplier<B> library, Consumer<B> unbind) {
    if (takesLibraries(registry)) {
      B binder = library.get();
      binder.bindTo(registry);
      binders.add(() -> unbind.accept(binder));
    }
  }

  /**
   * Returns the name for the first {@code limit} names, and {@link #OTHER} for further ones. This
   * bounds the number of time series.
   */
  public static String label(Set<String> known, int limit, String name) {
    return known.contains(name) || (known.size() < limit && known.add(name)) ? name : OTHER;
  }

  /** For {@link #label}. */
  public static Set<String> noLabels() {
    return ConcurrentHashMap.newKeySet();
  }

  @Override
  public void close() {
    meters.forEach(registry::remove);
    binders.forEach(Runnable::run);
  }
}
