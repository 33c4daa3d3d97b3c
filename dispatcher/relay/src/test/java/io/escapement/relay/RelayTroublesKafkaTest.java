package io.escapement.relay;

import static org.awaitility.Awaitility.await;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Failures of the relay's background jobs. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class RelayTroublesKafkaTest {

  @AutoClose private final RelayHarness harness = RelayHarness.create();

  @Test
  void figuresThatCantBeReadAreATroubleOfAWorkingLeader() {
    harness.ledger().execute("revoke execute on function escapement.figures from escapement_relay");
    harness.startRelay();
    await()
        .until(
            () ->
                harness
                        .ledger()
                        .number(
                            """
                            select count(*) from escapement.processes where state = 'LEADER'
                              and troubles[1] like 'escapement-figures: %permission denied%'""")
                    == 1);
  }

  /** Otherwise the leader would go on, and never notice a hanging transaction. */
  @Test
  void anErrorInTheWatchOfTransactionsEndsTheTerm() {
    AtomicBoolean thrown = new AtomicBoolean();
    Relay relay =
        harness.start(
            RelayHarness.relay(
                harness.config(),
                real ->
                    new ForwardingSink(real) {
                      @Override
                      public Optional<String> watchTransactions(long nowNanos) {
                        if (!thrown.getAndSet(true)) {
                          throw new OutOfMemoryError("not really");
                        }
                        return super.watchTransactions(nowNanos);
                      }
                    }));
    await().until(() -> relay.health().takeOvers() == 2);
  }
}
