package io.escapement.relay;

import io.escapement.ledger.outbox.OutboxEntry;
import java.util.Optional;

/** Another sink, for tests that change one thing about it. */
abstract class ForwardingSink implements RelaySink {

  final RelaySink sink;

  ForwardingSink(RelaySink sink) {
    this.sink = sink;
  }

  @Override
  public Optional<RelayPosition> position() {
    return sink.position();
  }

  @Override
  public boolean needsRecovery() {
    return sink.needsRecovery();
  }

  @Override
  public void recover() {
    sink.recover();
  }

  @Override
  public Optional<String> watchTransactions(long nowNanos) {
    return sink.watchTransactions(nowNanos);
  }

  @Override
  public void hint(OutboxEntry row, boolean repeated) {
    sink.hint(row, repeated);
  }

  @Override
  public int append(OutboxEntry row, boolean repeated) {
    return sink.append(row, repeated);
  }

  @Override
  public void appendReload(String queue) {
    sink.appendReload(queue);
  }

  @Override
  public void commit() {
    sink.commit();
  }

  @Override
  public void commit(RelayPosition relayed) {
    sink.commit(relayed);
  }

  @Override
  public void close() {
    sink.close();
  }
}
