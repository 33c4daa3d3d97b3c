package io.escapement.dispatcher;

import io.escapement.dispatcher.discovery.HintSource;
import io.escapement.dispatcher.execution.QueueDriver;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.metrics.Meters;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/** The driver of each served queue. Queues can be added while others run. Thread-safe. */
final class QueueDrivers {

  private final DispatcherConfig config;
  private final String process;
  private final QueueDriver.Shared shared;
  private final HintSource hints;
  private final Loops allLoops;
  private final Meters meters;
  private final LongSupplier nanoClock;
  private final List<QueueDriver> drivers = new CopyOnWriteArrayList<>();
  private final List<Loop> loops = new CopyOnWriteArrayList<>();
  private boolean stopping;

  QueueDrivers(
      DispatcherConfig config,
      String process,
      QueueDriver.Shared shared,
      HintSource hints,
      Loops allLoops,
      Meters meters,
      LongSupplier nanoClock) {
    this.config = config;
    this.process = process;
    this.shared = shared;
    this.hints = hints;
    this.allLoops = allLoops;
    this.meters = meters;
    this.nanoClock = nanoClock;
  }

  /** Returns a live view. */
  List<QueueDriver> all() {
    return drivers;
  }

  List<Loop> loops() {
    return loops;
  }

  /** Starts to serve further queues, unless the dispatcher stops. */
  synchronized void add(Collection<String> queues) {
    if (stopping) {
      return;
    }
    // Each queue has its share, so that one queue's backlog does not delay the others.
    int count = drivers.size() + queues.size();
    int concurrency = Math.max(1, config.concurrency() / count);
    int threads = Math.max(1, config.threads() / count);
    drivers.forEach(driver -> driver.shrink(concurrency, threads));
    List<QueueDriver> added =
        queues.stream()
            .map(
                queue ->
                    new QueueDriver(
                        queue,
                        process,
                        shared,
                        config.finderSettings(),
                        concurrency,
                        threads,
                        nanoClock))
            .toList();
    drivers.addAll(added);
    if (count > 1) {
      // Another queue may wait for the same limit.
      shared.throttle().onRelease(() -> drivers.forEach(driver -> driver.mailbox().wakeUp()));
    }
    for (QueueDriver driver : added) {
      DispatcherMeters.registerSlots(meters, driver);
      loops.add(allLoops.repeat(Condition.DRIVER + driver.queue(), Duration.ZERO, driver::runOnce));
      hints.serve(driver.queue(), driver.mailbox(), allLoops);
    }
  }

  synchronized void stopClaiming() {
    stopping = true;
    drivers.forEach(QueueDriver::stopClaiming);
  }
}
