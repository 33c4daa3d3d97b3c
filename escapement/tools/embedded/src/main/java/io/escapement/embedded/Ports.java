package io.escapement.embedded;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/** Finds free loopback ports. */
final class Ports {

  /**
   * The range is below the ephemeral ports, so that no outgoing connection takes a port before the
   * server listens on it.
   */
  private static final int FIRST = 20_000;

  private static final int COUNT = 12_000;

  private static final Set<Integer> RETURNED = ConcurrentHashMap.newKeySet();

  private Ports() {}

  /**
   * Returns a free port, and each port only once, so that servers that start at the same time get
   * different ones. Thread-safe.
   */
  static int free() {
    for (int tries = 0; tries < COUNT; tries++) {
      int port = FIRST + ThreadLocalRandom.current().nextInt(COUNT);
      if (RETURNED.add(port) && !isTaken(port)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "no free loopback port from " + FIRST + " to " + (FIRST + COUNT - 1));
  }

  /** Throws if the port is taken; 0 stands for any free port. */
  static void require(int port, EmbeddedStartException.Reason ifTaken) {
    if (port != 0 && isTaken(port)) {
      throw new EmbeddedStartException(ifTaken, "port " + port + " is taken by another program");
    }
  }

  /**
   * Whether something listens on the port. Lingering connections of an earlier server don't count,
   * because they don't prevent a new server from starting.
   */
  private static boolean isTaken(int port) {
    // Must not listen: a process that another thread starts now keeps a copy of it for a moment.
    try (Socket socket = new Socket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return false;
    } catch (IOException e) {
      return true;
    }
  }
}
