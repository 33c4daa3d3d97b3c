package io.escapement.e2e.workers;

import org.junit.jupiter.api.Order;

@Order(5)
class ReleasedNodeWorkerCrashTest extends WorkerProtocolScenarios {

  ReleasedNodeWorkerCrashTest() {
    super(Library.NODE, "bfd73d4e");
  }
}
