package io.escapement.dispatcher;

import io.escapement.dispatcher.execution.Counters;
import io.escapement.dispatcher.execution.HandlerPool;
import io.escapement.dispatcher.execution.QueueDriver;
import io.escapement.dispatcher.limits.Breakers;
import io.escapement.ledger.metrics.Meters;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** The meters that read a dispatcher's state when they are scraped. */
final class DispatcherMeters {
  private DispatcherMeters() {}

  static void register(Meters meters, Supplier<DispatcherStats> stats, Counters counters) {
    tasks(meters, "timer", () -> stats.get().timers());
    tasks(meters, "ready", () -> stats.get().ready());
    tasks(meters, "throttled", () -> stats.get().throttled());
    tasks(meters, "in_flight", () -> stats.get().inHand());
    meters.gauge(
        "clock.error.seconds",
        "Offset from the database's clock",
        () -> stats.get().clockErrorMillis() / 1e3);
    meters.count("leases.lost", "Leases lost in flight", counters.leasesLost::sum);
    meters.count("late.outcomes", "Results reported after their lease expired", counters.late::sum);
    meters.count("claims.not.due", "Claims refused by the ledger's clock", counters.notDue::sum);
    meters.count(
        "contradictions",
        "Calls reported as accepted after their lease expired",
        counters.contradicted::sum);
  }

  static void registerSlots(Meters meters, QueueDriver driver) {
    meters.gauge(
        "dispatcher.slots",
        "Slots of this process, of 256",
        () -> driver.sizes().slots(),
        "queue",
        driver.queue());
  }

  static void registerOutages(Meters meters, Breakers breakers, Set<String> externalChannels) {
    for (String channel : externalChannels) {
      meters.gauge(
          "channel.outage",
          "1 while the circuit breaker is open",
          () ->
              breakers.open().stream()
                      .anyMatch(one -> one.equals(channel) || one.startsWith(channel + " to "))
                  ? 1
                  : 0,
          "channel",
          channel);
    }
  }

  static void registerThreads(Meters meters, HandlerPool pool, int limit) {
    meters.gauge("handler.threads", "Threads for handlers", () -> limit, "state", "limit");
    meters.gauge("handler.threads", "Threads for handlers", pool::busy, "state", "busy");
    meters.gauge("handler.threads", "Threads for handlers", pool::stuck, "state", "stuck");
  }

  private static void tasks(Meters meters, String state, IntSupplier count) {
    meters.gauge("dispatcher.tasks", "Tasks known here", count::getAsInt, "state", state);
  }
}
