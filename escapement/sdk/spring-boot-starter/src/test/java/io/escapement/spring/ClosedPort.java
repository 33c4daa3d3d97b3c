package io.escapement.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/** A port that this JVM holds without listening, so it refuses every connection. */
final class ClosedPort {

  private static final Socket HELD = hold();

  static final String ADDRESS = "127.0.0.1:" + HELD.getLocalPort();

  private ClosedPort() {}

  private static Socket hold() {
    try {
      Socket socket = new Socket();
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      return socket;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
