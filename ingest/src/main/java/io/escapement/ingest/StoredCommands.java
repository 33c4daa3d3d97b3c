package io.escapement.ingest;

import io.escapement.ingest.decide.IngestStats;
import io.escapement.ledger.admission.CatchUpCalls;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.util.Optional;

/** Executes the commands whose tasks were locked, and those that {@link ReadAhead} has found. */
record StoredCommands(CatchUpCalls ledger, IngestStats stats) implements Loop.Body {

  @Override
  public Duration runOnce() {
    Optional<String> tried = ledger.runStoredCommand();
    tried.filter(decision -> !decision.equals(CatchUpCalls.PASSED)).ifPresent(stats::decided);
    return tried.isPresent() ? Duration.ZERO : JobWatch.SLEEP;
  }
}
