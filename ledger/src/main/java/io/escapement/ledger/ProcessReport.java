package io.escapement.ledger;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a process.
 *
 * @param state that of the part, for example RUNNING, DEGRADED or LEADER
 * @param owned how many partitions or slots it has
 * @param queues those of a dispatcher
 * @param kinds those that it has handlers for
 * @param channels those that it can use
 * @param troubles what fails at the moment
 * @param limits settings whose limit is reached while work waits
 * @param outages channels that fail and are not called for now
 * @param failing always empty; the ledger's {@code problems()} finds the kinds that fail
 */
public record ProcessReport(
    String state,
    int owned,
    List<String> queues,
    List<String> kinds,
    List<String> channels,
    List<String> troubles,
    List<String> limits,
    List<String> outages,
    List<String> failing) {

  /** The state of a part that makes no progress, and is not ready. Its troubles have the cause. */
  public static final String WAITING = "WAITING";

  /** The beginning of a trouble that {@code status} reports as NO_KAFKA. */
  public static final String KAFKA_AWAY = "Kafka does not answer";

  private static final ProcessReport STOPPED = of("STOPPED", 0, List.of());

  /** Of a part that runs no tasks. */
  public static ProcessReport of(String state, int owned, List<String> troubles) {
    return new ProcessReport(
        state, owned, List.of(), List.of(), List.of(), troubles, List.of(), List.of(), List.of());
  }

  /** Whether it shows operators the same information as another report. */
  public boolean isLike(@Nullable ProcessReport other) {
    return other != null
        && state.equals(other.state)
        && outages.equals(other.outages)
        && failing.equals(other.failing)
        && troubles.isEmpty() == other.troubles.isEmpty();
  }

  public static ProcessReport stopped() {
    return STOPPED;
  }
}
