package io.escapement.ledger;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;

/** Counts how often the driver flushes, which it does before each wait for the server. */
public final class CountingSockets extends SocketFactory {

  private static final ThreadLocal<AtomicInteger> FLUSHES =
      ThreadLocal.withInitial(AtomicInteger::new);

  private static final Set<String> PORTS = ConcurrentHashMap.newKeySet();

  private static final Map<String, Break> BREAKS = new ConcurrentHashMap<>();

  private record Break(AtomicInteger socketsLeft, int flush, Runnable before) {}

  private final Break planned;

  /** The driver passes the URL's {@code socketFactoryArg}, or null. */
  public CountingSockets(String name) {
    this.planned = name == null ? new Break(new AtomicInteger(), 0, () -> {}) : BREAKS.get(name);
  }

  /** URL parameters with which one socket gets no answers from one flush on. Both count from 1. */
  static String breaking(int socket, int flush) {
    return parameters(new Break(new AtomicInteger(socket), flush, () -> {}));
  }

  /** URL parameters that run an action before the given socket connects. */
  static String before(int socket, Runnable action) {
    return parameters(new Break(new AtomicInteger(socket), 0, action));
  }

  private static String parameters(Break planned) {
    String name = UUID.randomUUID().toString();
    BREAKS.put(name, planned);
    return "socketFactory=" + CountingSockets.class.getName() + "&socketFactoryArg=" + name;
  }

  /** The local ports of all sockets so far. */
  public static Set<String> ports() {
    return Set.copyOf(PORTS);
  }

  /** Of this thread. */
  static int roundTrips() {
    return FLUSHES.get().get();
  }

  @Override
  public Socket createSocket() {
    AtomicInteger flushesLeft = new AtomicInteger();
    if (planned.socketsLeft().decrementAndGet() == 0) {
      flushesLeft.set(planned.flush());
      planned.before().run();
    }
    return new Socket() {
      @Override
      public OutputStream getOutputStream() throws IOException {
        PORTS.add(Integer.toString(getLocalPort()));
        return new FilterOutputStream(super.getOutputStream()) {
          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
          }

          @Override
          public void flush() throws IOException {
            FLUSHES.get().incrementAndGet();
            if (flushesLeft.decrementAndGet() == 0) {
              shutdownInput();
            }
            out.flush();
          }
        };
      }
    };
  }

  @Override
  public Socket createSocket(String host, int port) {
    throw new UnsupportedOperationException("the driver connects by itself");
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress local, int localPort) {
    return createSocket(host, port);
  }

  @Override
  public Socket createSocket(InetAddress host, int port) {
    return createSocket(host.getHostAddress(), port);
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
    return createSocket(host, port);
  }
}
