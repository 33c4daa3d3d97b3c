package io.escapement.e2e;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Stands in front of a test's server, which seems to go away after a number of requests. */
final class CuttingProxy implements AutoCloseable {

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final AtomicLong requestsLeft = new AtomicLong(Long.MAX_VALUE);
  private final URI server;

  CuttingProxy(String hostAndPort) throws IOException {
    this.server = URI.create("//" + hostAndPort);
    Thread.startVirtualThread(this::accept);
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Each later request ends its connection, until {@link #restore}. */
  void cutAfter(long requests) {
    requestsLeft.set(requests);
  }

  void restore() {
    cutAfter(Long.MAX_VALUE);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        Socket target = new Socket(server.getHost(), server.getPort());
        Thread.startVirtualThread(
            () -> copy(client, target, () -> requestsLeft.getAndDecrement() > 0));
        Thread.startVirtualThread(() -> copy(target, client, () -> true));
      }
    } catch (IOException e) {
      if (!listener.isClosed()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static void copy(Socket from, Socket to, BooleanSupplier passes) {
    byte[] bytes = new byte[65_536];
    try (from;
        to) {
      to.setTcpNoDelay(true);
      int length;
      while ((length = from.getInputStream().read(bytes)) > 0 && passes.getAsBoolean()) {
        to.getOutputStream().write(bytes, 0, length);
      }
    } catch (IOException expected) {
      // The other direction has closed both sockets.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
