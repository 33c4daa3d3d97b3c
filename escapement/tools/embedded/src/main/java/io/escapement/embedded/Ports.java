package io.escapement.embedded;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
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

  /** Without these references, the garbage collector would close the sockets. */
  private static final Set<DatagramSocket> RESERVATIONS = ConcurrentHashMap.newKeySet();

  private Ports() {}

  /**
   * Returns a free port. While this JVM runs, no other caller on this machine gets it, even if its
   * server starts late or is down. Thread-safe.
   */
  static int free() {
    for (int tries = 0; tries < COUNT; tries++) {
      int port = FIRST + ThreadLocalRandom.current().nextInt(COUNT);
      if (reserve(port) && !isTaken(port)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "no free loopback port from " + FIRST + " to " + (FIRST + COUNT - 1));
  }

  /** The UDP port of the same number is a lock between processes, and leaves the TCP port free. */
  private static boolean reserve(int port) {
    try {
      return RESERVATIONS.add(new DatagramSocket(port, InetAddress.getLoopbackAddress()));
    } catch (SocketException e) {
      return false;
    }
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
    // Does not listen, because a new child process would inherit the socket and block the port.
    try (Socket socket = new Socket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return false;
    } catch (IOException e) {
      return true;
    }
  }
}
