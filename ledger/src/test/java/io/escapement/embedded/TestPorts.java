package io.escapement.embedded;

/** Free loopback ports that no outgoing connection takes while their server is down. */
public final class TestPorts {

  private TestPorts() {}

  public static int free() {
    return Ports.free();
  }
}
