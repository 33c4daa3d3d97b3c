package io.escapement.relay;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Properties;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Sockets whose {@link InputStream#available} waits up to 200 ms for data.
 *
 * <p>Debezium calls it to poll the replication connection, and sleeps for the poll interval if
 * there is no data. Short intervals cost CPU, long ones add latency; waiting in the kernel avoids
 * both. This has no effect on TLS connections, because the driver then reads TLS's buffers.
 *
 * <p>Only one thread may read. Public because PostgreSQL's driver creates it by name ({@code
 * socketFactory}).
 */
public final class WaitingSocketFactory extends SocketFactory {

  /** Also the longest time that a writer may have to wait. */
  private static final int WAIT_MILLIS = 200;

  private final @Nullable String owner;

  /** The driver passes the properties of the connection. */
  public WaitingSocketFactory(Properties connection) {
    this.owner = connection.getProperty(StreamConnections.PROPERTY);
  }

  @Override
  public Socket createSocket() throws IOException {
    Socket socket = new WaitingSocket();
    if (owner != null) {
      StreamConnections.named(owner).add(socket);
    }
    return socket;
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    return new Socket(host, port);
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress localHost, int localPort)
      throws IOException {
    return new Socket(host, port, localHost, localPort);
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    return new Socket(host, port);
  }

  @Override
  public Socket createSocket(InetAddress address, int port, InetAddress localAddress, int localPort)
      throws IOException {
    return new Socket(address, port, localAddress, localPort);
  }

  private static final class WaitingSocket extends Socket {
    @Override
    public InputStream getInputStream() throws IOException {
      return new WaitingStream(this, super.getInputStream());
    }
  }

  private static final class WaitingStream extends InputStream {
    private final Socket socket;
    private final InputStream in;
    private final byte[] peeked = new byte[1];
    private boolean hasPeeked;
    private boolean ended;
    private boolean endWasRead;

    WaitingStream(Socket socket, InputStream in) {
      this.socket = socket;
      this.in = in;
    }

    @Override
    public int available() throws IOException {
      int available = in.available() + (hasPeeked ? 1 : 0);
      return available > 0 ? available : await();
    }

    private int await() throws IOException {
      if (ended) {
        // Not for ever: when the JDK closes a TLS socket, it skips bytes until none is available.
        return endWasRead ? 0 : 1;
      }
      int timeout = socket.getSoTimeout();
      socket.setSoTimeout(WAIT_MILLIS);
      try {
        if (in.read(peeked, 0, 1) < 0) {
          // The next read returns the end of the stream.
          ended = true;
          return 1;
        }
        hasPeeked = true;
        return 1 + in.available();
      } catch (SocketTimeoutException e) {
        return 0;
      } finally {
        socket.setSoTimeout(timeout);
      }
    }

    @Override
    public int read() throws IOException {
      if (hasPeeked) {
        hasPeeked = false;
        return peeked[0] & 0xFF;
      }
      return ended ? readEnd() : in.read();
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      if (hasPeeked) {
        hasPeeked = false;
        bytes[offset] = peeked[0];
        int more = length > 1 && in.available() > 0 ? in.read(bytes, offset + 1, length - 1) : 0;
        return 1 + Math.max(0, more);
      }
      return ended ? readEnd() : in.read(bytes, offset, length);
    }

    private int readEnd() {
      endWasRead = true;
      return -1;
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }
}
