package io.escapement.e2e.workers;

class ReleasedNodeWorkerCrashTest extends WorkerProtocolScenarios {

  ReleasedNodeWorkerCrashTest() {
    super(Library.NODE, "bfd73d4e");
  }
}
