package io.escapement.e2e.workers;

import org.junit.jupiter.api.Order;

@Order(5)
class ReleasedPythonWorkerCrashTest extends WorkerProtocolScenarios {

  ReleasedPythonWorkerCrashTest() {
    super(Library.PYTHON, "bfd73d4e");
  }
}
