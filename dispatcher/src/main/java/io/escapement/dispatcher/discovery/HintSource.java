package io.escapement.dispatcher.discovery;

import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import java.util.Collection;

/**
 * Gives the drivers of one dispatcher their slots, and the hints that come from other processes.
 * Hints only save time: the sweep finds every due task without them.
 */
public interface HintSource extends AutoCloseable {

  /** Starts to serve a queue. Its threads, if any, are among these loops. */
  void serve(String queue, DriverMailbox driver, Loops loops);

  Collection<Loop> loops();

  /** Whether it needs Kafka, and no broker answers. Any thread. */
  boolean isKafkaAway();

  /** Whether it gets a hint for every task, whichever process has made it due. Any thread. */
  boolean hasAllHints();

  /** Gives the slots up. */
  @Override
  void close();
}
