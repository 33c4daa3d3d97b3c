package io.escapement.embedded;

import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedStartException.Reason;

/** Free loopback ports that no outgoing connection takes while their server is down. */
public final class TestPorts {

  private TestPorts() {}

  public static int free() {
    return Ports.free();
  }

  /**
   * Call it before this JVM listens on a port again. A process that another test is starting may
   * still have a copy of the closed socket.
   */
  public static void awaitReleased(int port) {
    await()
        .ignoreException(EmbeddedStartException.class)
        .untilAsserted(() -> Ports.require(port, Reason.SERVER_FAILED));
  }
}
