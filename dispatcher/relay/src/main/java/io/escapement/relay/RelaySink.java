package io.escapement.relay;

import io.escapement.ledger.outbox.OutboxEntry;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * Writes outbox rows to Kafka in transactions. After an exception the sink is unusable; the
 * position of a new one shows whether the last transaction was committed.
 */
interface RelaySink extends AutoCloseable {

  /** Opens sinks for a ledger. */
  interface Factory {
    /** Fences all other relays of the slot. */
    RelaySink open(UUID ledgerId, Duration transactionTimeout);
  }

  /**
   * The last committed position, read after all other relays were fenced. Empty if there is none,
   * or if {@link #needsRecovery}.
   */
  Optional<RelayPosition> position();

  /**
   * Whether Kafka has lost a marker of an earlier transaction. Then {@link #recover} comes first.
   */
  boolean needsRecovery();

  /**
   * Sends again what readers don't get because of lost markers. The caller must then send the whole
   * outbox as repeated, and commit a position.
   */
  void recover();

  /**
   * Looks for transactions that keep readers waiting, and throws if a new sink can recover from
   * one. To be called regularly, from one thread.
   *
   * @return what an operator must do about a transaction that the relay can't recover from
   */
  Optional<String> watchTransactions(long nowNanos);

  /**
   * Sends a row's dispatch hints at once, without a transaction. Must be called before {@link
   * #append}, from any thread.
   */
  void hint(OutboxEntry row, boolean repeated);

  /**
   * Adds a row's other events to the open transaction; begins one if there is none.
   *
   * @return the number of events in the row
   */
  int append(OutboxEntry row, boolean repeated);

  /**
   * Tells a queue's dispatchers, in every partition of its topic, to reload their tasks from the
   * ledger; does nothing if the topic is missing.
   */
  void appendReload(String queue);

  /** Commits the open transaction, if there is one, without a position. */
  void commit();

  /** Adds the position to the open transaction, or to a new one, and commits it. */
  void commit(RelayPosition position);

  @Override
  void close();
}
