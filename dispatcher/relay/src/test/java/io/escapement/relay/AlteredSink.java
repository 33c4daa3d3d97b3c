package io.escapement.relay;

import io.escapement.ledger.outbox.OutboxEntry;

/** A sink that a test interferes with. */
final class AlteredSink extends ForwardingSink {

  private final Runnable beforeCommit;
  private final boolean forgetful;

  /**
   * A sink.
   *
   * @param beforeCommit runs before the events and the position are committed
   * @param forgetful negative control: drops the rows that must be sent again
   */
  AlteredSink(RelaySink sink, Runnable beforeCommit, boolean forgetful) {
    super(sink);
    this.beforeCommit = beforeCommit;
    this.forgetful = forgetful;
  }

  @Override
  public int append(OutboxEntry row, boolean repeated) {
    return repeated && forgetful ? 0 : super.append(row, repeated);
  }

  @Override
  public void commit(RelayPosition relayed) {
    beforeCommit.run();
    super.commit(relayed);
  }
}
