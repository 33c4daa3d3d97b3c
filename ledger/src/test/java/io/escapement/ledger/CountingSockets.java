package io.escapement.ledger;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;

/** Counts how often the driver flushes, which it does before each wait for the server. */
public final class CountingSockets extends SocketFactory {

  private static final ThreadLocal<AtomicInteger> FLUSHES =
      ThreadLocal.withInitial(AtomicInteger::new);

  private static final Set<String> PORTS = ConcurrentHashMap.newKeySet();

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
