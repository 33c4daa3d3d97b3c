package io.escapement.relay;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.TestClock;
import io.escapement.ledger.outbox.Lsn;
import io.escapement.ledger.outbox.OutboxEntry;
import io.escapement.ledger.outbox.RelayedRow;
import io.escapement.ledger.outbox.ServerIdentity;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/** Cases that depend on where batches end, which tests with servers can't choose. */
class ForwarderTest {

  private static final String REFUSED = "refused";

  private final TestClock clock = TestClock.manual();
  private final RelayCounters counters =
      new RelayCounters(RelayHarness.unconnected(), new Refusals(clock), clock);
  private final List<Long> sent = new ArrayList<>();
  private final BlockingQueue<Long> commitNanos = new LinkedBlockingQueue<>();
  private RelayPosition position = RelayPosition.startOfSlot(new ServerIdentity("1", 1), Lsn.ZERO);
  private boolean refusing;

  @Test
  void aHeartbeatThatIsStreamedAgainIsNoRecovery() throws Exception {
    Forwarder first = term(100);
    send(first, row(10), heartbeat(20));
    refuse(first, row(30));

    send(term(100), row(10), heartbeat(20));

    assertThat(counters.health().lastError()).isEqualTo(REFUSED);
    assertThat(counters.failed(REFUSED)).isEqualTo(2);
  }

  @Test
  void theErrorStaysUntilTheRelayIsPastTheRefusedBatch() throws Exception {
    refuse(term(100), heartbeat(10), row(20), row(30));
    refuse(term(100), heartbeat(10));

    Forwarder third = term(100);
    send(third, heartbeat(10), row(20));
    assertThat(counters.health().lastError()).isEqualTo(REFUSED);

    send(third, row(30), row(40));
    assertThat(counters.health().lastError()).as("though a backlog remains").isNull();
    assertThat(sent).containsExactly(20L, 30L, 40L);
    assertThat(counters.failed(REFUSED)).isEqualTo(1);
  }

  @Test
  void theErrorOfAStreamStaysUntilTheStreamGetsFurther() throws Exception {
    term(100).queue(row(10));
    counters.failed("unreadable");

    Forwarder second = term(100);
    send(second, row(10));
    assertThat(counters.health().lastError()).isEqualTo("unreadable");

    send(second, heartbeat(110));
    assertThat(counters.health().lastError()).isNull();
  }

  @Test
  void theErrorEndsOnAServerWithAShorterLog() throws Exception {
    refuse(term(100), row(90));

    send(term(50), heartbeat(60));

    assertThat(counters.health().lastError()).isNull();
  }

  @Test
  void theErrorReturnsIfAnotherRelayGotNoFurther() {
    refuse(term(100), row(10));
    counters.standBy();
    assertThat(counters.health().lastError()).isNull();

    term(100);

    assertThat(counters.health().lastError()).isEqualTo(REFUSED);
  }

  @Test
  void theErrorStaysAwayIfAnotherRelaySentTheRow() {
    refuse(term(100), row(10));
    counters.standBy();
    position = position.at(new Lsn(10), row(10).rows());

    Forwarder later = term(100);
    assertThat(counters.health().lastError()).isNull();

    refuse(later, row(20));
    assertThat(counters.health().lastError()).isEqualTo(REFUSED);
  }

  /** Otherwise its rows would be sent again after a crash. */
  @Test
  void aHeartbeatInTheSameBatchDoesNotHideARow() throws Exception {
    send(term(100), row(10), heartbeat(20));

    assertThat(RelayPosition.fromJson(position.toJson()))
        .extracting(RelayPosition::lsn, RelayPosition::rowLsn, RelayPosition::row)
        .containsExactly(new Lsn(20), new Lsn(10), new RelayedRow(10, Instant.EPOCH));
  }

  @Test
  void theSenderWaitsForAnOutcomeAndPausesAfterItsCommit() throws Exception {
    Forwarder forwarder = term(100);
    forwarder.queue(row(10));
    forwarder.start();
    try {
      assertThat(commitNanos.poll(100, MILLISECONDS)).as("while the clock stands").isNull();

      forwarder.queue(outcome(20));
      Long first = commitNanos.poll(10, SECONDS);
      forwarder.queue(outcome(30));
      Long second = commitNanos.poll(10, SECONDS);

      assertThat(sent).containsExactly(10L, 20L, 30L);
      assertThat(Duration.ofNanos(second - first)).isGreaterThanOrEqualTo(Duration.ofMillis(10));
    } finally {
      forwarder.stop(Duration.ofSeconds(10));
    }
  }

  private Forwarder term(long endOfLog) {
    counters.beginStream(position.lsn(), new Lsn(endOfLog));
    return new Forwarder(
        new MemorySink(),
        position,
        RelayTuning.DEFAULT,
        counters,
        Assertions::fail,
        () -> {},
        clock);
  }

  private static void send(Forwarder forwarder, OutboxTransaction... batch) throws Exception {
    for (OutboxTransaction transaction : batch) {
      forwarder.queue(transaction);
    }
    forwarder.runOnce();
  }

  private void refuse(Forwarder forwarder, OutboxTransaction... batch) {
    refusing = true;
    assertThatThrownBy(() -> send(forwarder, batch)).hasMessage(REFUSED);
    counters.failed(REFUSED);
    refusing = false;
  }

  private static OutboxTransaction row(long commit) {
    return transaction(commit, List.of(new OutboxEntry(commit, Instant.EPOCH, "")));
  }

  private static OutboxTransaction outcome(long commit) {
    return transaction(commit, List.of(new OutboxEntry(commit, Instant.EPOCH, "O\tdone")));
  }

  private static OutboxTransaction heartbeat(long commit) {
    return transaction(commit, List.of());
  }

  private static OutboxTransaction transaction(long commit, List<OutboxEntry> rows) {
    return new OutboxTransaction(
        new Lsn(commit), rows, () -> new SourceRecord(null, null, "t", null, null));
  }

  private final class MemorySink implements RelaySink {
    private final List<Long> appended = new ArrayList<>();

    @Override
    public Optional<RelayPosition> position() {
      return Optional.of(position);
    }

    @Override
    public boolean needsRecovery() {
      return false;
    }

    @Override
    public void recover() {}

    @Override
    public Optional<String> watchTransactions(long nowNanos) {
      return Optional.empty();
    }

    @Override
    public void hint(OutboxEntry row, boolean repeated) {}

    @Override
    public int append(OutboxEntry row, boolean repeated) {
      appended.add(row.id());
      return 1;
    }

    @Override
    public void appendReload(String queue) {}

    @Override
    public void commit() {
      if (refusing) {
        throw new RelayFailedException(REFUSED);
      }
      sent.addAll(appended);
      appended.clear();
    }

    @Override
    public void commit(RelayPosition relayed) {
      commit();
      position = relayed;
      commitNanos.add(System.nanoTime());
    }

    @Override
    public void close() {}
  }
}
