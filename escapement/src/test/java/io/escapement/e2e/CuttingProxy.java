package io.escapement.e2e;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Stands in front of a test's server, which seems to go away after a number of requests. */
public final class CuttingProxy implements AutoCloseable {

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final AtomicLong requestsLeft = new AtomicLong(Long.MAX_VALUE);
  private final AtomicReference<Cut> cut = new AtomicReference<>();
  private final URI server;

  public CuttingProxy(String hostAndPort) throws IOException {
    this.server = URI.create("//" + hostAndPort);
    Thread.startVirtualThread(this::accept);
  }

  public String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Each later request ends its connection, until {@link #restore}. */
  void cutAfter(long requests) {
    requestsLeft.set(requests);
  }

  void restore() {
    cutAfter(Long.MAX_VALUE);
  }

  /** Ends the connection of the next request that matches, before or after the server got it. */
  public void cutOnce(Pattern request, boolean delivered) {
    cut.set(new Cut(request, delivered));
  }

  public boolean hasCut() {
    return cut.get() == null;
  }

  private record Cut(Pattern request, boolean delivered) {}

  private boolean passes(String request, AtomicBoolean answers) {
    Cut next = cut.get();
    if (next != null && next.request().matcher(request).find() && cut.compareAndSet(next, null)) {
      answers.set(false);
      return next.delivered();
    }
    return requestsLeft.getAndDecrement() > 0;
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        Socket target = new Socket(server.getHost(), server.getPort());
        AtomicBoolean answers = new AtomicBoolean(true);
        Thread.startVirtualThread(() -> copy(client, target, text -> passes(text, answers)));
        Thread.startVirtualThread(() -> copy(target, client, text -> answers.get()));
      }
    } catch (IOException e) {
      if (!listener.isClosed()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static void copy(Socket from, Socket to, Predicate<String> passes) {
    byte[] bytes = new byte[65_536];
    try (from;
        to) {
      to.setTcpNoDelay(true);
      int length;
      while ((length = from.getInputStream().read(bytes)) > 0
          && passes.test(new String(bytes, 0, length, StandardCharsets.ISO_8859_1))) {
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
