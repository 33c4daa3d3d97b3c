package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.clients.Tool;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

@Order(2)
class NodeWorkerCrashTest extends WorkerConformance {
  NodeWorkerCrashTest() {
    super(Library.NODE);
  }

  @Test
  void aSnoozeWithoutANumberIsAFailure() throws Exception {
    worker();
    schedule(1, 1, "snooze without a number");
    assertOneEffectEach(1);
    assertThat(outcomes()).containsExactly("FAILED", "COMPLETED");
  }

  @Test
  void aQueryAfterItsHandlerHasReturnedIsRefused() throws Exception {
    Tool worker = worker();
    schedule(1, 1, "late");
    awaitLine(worker, "the attempt has ended; await each of its queries");
    assertOneEffectEach(1);
    assertThat(effects()).containsExactly("1/1");
  }
}
