package io.escapement.e2e.workers;

import org.junit.jupiter.api.Order;

@Order(3)
class PythonAsyncioCrashTest extends HandlerFaultScenarios {

  PythonAsyncioCrashTest() {
    super(Library.PYTHON);
  }

  @Override
  boolean usesAsyncio() {
    return true;
  }
}
