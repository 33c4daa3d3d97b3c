package io.escapement.relay;

import io.escapement.ledger.outbox.OutboxEntry;

/** Negative control: commits the position in a separate transaction. */
final class CarelessSink extends ForwardingSink {

  private final Runnable between;
  private int events;

  /**
   * A sink without the guard.
   *
   * @param between runs between the two commits
   */
  CarelessSink(RelaySink sink, Runnable between) {
    super(sink);
    this.between = between;
  }

  @Override
  public int append(OutboxEntry row, boolean repeated) {
    int added = sink.append(row, repeated);
    events += added;
    return added;
  }

  @Override
  public void commit(RelayPosition relayed) {
    sink.commit();
    if (events > 0) {
      events = 0;
      between.run();
    }
    sink.commit(relayed);
  }
}
