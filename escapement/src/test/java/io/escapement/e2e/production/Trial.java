package io.escapement.e2e.production;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The load of one scenario, and the checks of what became of it. */
final class Trial implements AutoCloseable {

  private static final Duration RESUME_LIMIT = Duration.ofSeconds(30);

  /** Enough that every partition is likely to have one. */
  private static final int PROBES = 20;

  private static final Duration POLL = Duration.ofMillis(500);
  private static final int QUOTED_VIOLATIONS = 20;

  private final Installation installation;
  private final SteadyLoad load;
  private final long startNanos = System.nanoTime();
  private @Nullable Setback setback;
  private Predicate<ShopOrder> beforeKafka;

  Trial(Installation installation, String name, long seed) {
    this.installation = installation;
    load = installation.load(name, seed);
    boolean withKafka = installation.usesKafka();
    beforeKafka = _ -> !withKafka;
  }

  /** Each request from now on must have its events. */
  void kafkaWasAdded() {
    long addedNanos = System.nanoTime();
    beforeKafka = order -> order.issuedNanos() - addedNanos < 0;
  }

  SteadyLoad load() {
    return load;
  }

  void wentBack(Setback to) {
    setback = to;
  }

  /** Prints a line with the scenario's time. */
  void note(String text) {
    System.out.printf("%s %5.1f s: %s%n", load.tenant(), secondsSince(startNanos), text);
  }

  /**
   * Waits until the first requests that were issued after a moment are finished: 20 through Kafka
   * and 20 enqueued, without delayed ones.
   */
  void awaitWorkIssuedAfter(long momentNanos) {
    await("the work of new requests")
        .pollInterval(POLL)
        .until(
            () -> {
              List<ShopOrder> probes =
                  Stream.concat(probes(momentNanos, false), probes(momentNanos, true)).toList();
              return probes.size() == 2 * PROBES && probes.stream().allMatch(tally()::isFinished);
            });
  }

  /** Call it right after the fault's last step. The time counts from its first. */
  void assertWorkResumes(String fault, long beganNanos) {
    awaitWorkIssuedAfter(System.nanoTime());
    double seconds = secondsSince(beganNanos);
    note("%s: work resumed after %.1f s".formatted(fault, seconds));
    assertThat(seconds)
        .as("seconds until work resumed")
        .isLessThan((double) RESUME_LIMIT.toSeconds());
  }

  /** Stops the load, and waits until all promises about it are kept. */
  void drain() throws InterruptedException {
    load.stop();
    await().pollInterval(POLL).untilAsserted(() -> assertNoViolation(tally()));
  }

  OrderTally tally() throws Exception {
    return new OrderTally(
        load.issued(),
        load::isAcknowledged,
        beforeKafka,
        installation.witness().look(installation.usesKafka()),
        setback);
  }

  static void assertNoViolation(OrderTally tally) {
    List<String> violations = tally.violations();
    assertThat(violations.stream().limit(QUOTED_VIOLATIONS))
        .as("the first of %d violations in%n%s", violations.size(), tally.table())
        .isEmpty();
  }

  @Override
  public void close() {
    load.close();
  }

  private Stream<ShopOrder> probes(long momentNanos, boolean enqueued) {
    return load.issued().stream()
        .filter(order -> order.issuedNanos() - momentNanos > 0 && order.enqueued() == enqueued)
        // Kafka acknowledges all in the end, but a commit may fail.
        .filter(order -> order.delayMillis() == 0 && (!enqueued || load.isAcknowledged(order)))
        .limit(PROBES);
  }

  private static double secondsSince(long nanos) {
    return (double) (System.nanoTime() - nanos) / 1e9;
  }
}
