package io.escapement.relay;

import io.escapement.ledger.ProcessReport;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A relay's state.
 *
 * @param takeOvers how often this relay became the leader
 * @param events those that this relay has sent to Kafka
 * @param skippedHints dispatch hints that were left out, because their topic is missing or refuses
 *     them
 * @param lagBytes log written after the relayed position, by any table; 0 on a standby
 * @param lagSeconds how long the oldest committed event has waited at least, measured by heartbeats
 *     about five seconds apart; 0 on a standby
 * @param position the last relayed commit; null before the first term
 * @param lastError the current failure; null if there is none
 * @param waiting why the relay makes no progress; null if it does, or is a working standby
 */
public record RelayHealth(
    Role role,
    long takeOvers,
    long events,
    long skippedHints,
    long lagBytes,
    double lagSeconds,
    @Nullable String position,
    @Nullable String lastError,
    @Nullable String waiting,
    String slot) {

  /** The report for the ledger. The slot's name goes where a dispatcher lists its queues. */
  ProcessReport report(List<String> otherTroubles) {
    Stream<String> own = Stream.of(waiting, lastError).filter(Objects::nonNull).distinct();
    return new ProcessReport(
        waiting == null ? role.name() : ProcessReport.WAITING,
        waiting == null && role == Role.LEADER ? 1 : 0,
        List.of(slot),
        List.of(),
        List.of(),
        Stream.concat(own, otherTroubles.stream()).toList(),
        List.of(),
        List.of(),
        List.of());
  }

  public enum Role {
    /** Waits for leadership, or for the next try after a failure. */
    STANDBY,
    /** Sends the outbox to Kafka. */
    LEADER,
    /** Not started, or closed. */
    STOPPED
  }
}
