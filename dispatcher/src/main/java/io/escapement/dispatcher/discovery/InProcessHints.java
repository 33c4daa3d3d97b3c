package io.escapement.dispatcher.discovery;

import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * For a dispatcher without Kafka. It owns all slots, and adds no hints to those that a dispatcher
 * gives itself. Several such dispatchers may serve a queue; they then compete for the same tasks.
 */
public final class InProcessHints implements HintSource {

  @Override
  public void serve(String queue, DriverMailbox driver, Loops loops) {
    var _ = driver.setSlots(Set.copyOf(TaskFinder.ALL_SLOTS));
  }

  @Override
  public Collection<Loop> loops() {
    return List.of();
  }

  @Override
  public boolean isKafkaAway() {
    return false;
  }

  @Override
  public boolean hasAllHints() {
    return false;
  }

  @Override
  public void close() {}
}
