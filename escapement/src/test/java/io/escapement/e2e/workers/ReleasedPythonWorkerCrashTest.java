package io.escapement.e2e.workers;

class ReleasedPythonWorkerCrashTest extends WorkerProtocolScenarios {

  ReleasedPythonWorkerCrashTest() {
    super(Library.PYTHON, "bfd73d4e");
  }
}
