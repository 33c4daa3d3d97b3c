package io.escapement.dispatcher.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP server on loopback that writes exactly the response it is given: it adds no {@code Date},
 * and keeps a connection open whatever the client says.
 */
public final class TestProvider implements AutoCloseable {

  /**
   * A request as it arrived.
   *
   * @param line the request line without the version
   */
  public record Received(Socket connection, String line, Map<String, String> headers, byte[] body) {
    public @Nullable String header(String name) {
      return headers.get(name);
    }
  }

  /** What happens on a new connection before HTTP is spoken on the returned socket. */
  @FunctionalInterface
  interface Opening {
    Socket open(Socket accepted) throws IOException;
  }

  public final List<Received> received = new CopyOnWriteArrayList<>();
  private final List<Socket> connections = new CopyOnWriteArrayList<>();
  private final ServerSocket server;
  private final Thread acceptor;
  private volatile Function<Received, String> responses = request -> response(202, "");

  public TestProvider() {
    this(accepted -> accepted);
  }

  TestProvider(Opening opening) {
    try {
      server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    acceptor =
        Thread.startVirtualThread(
            () -> {
              try {
                while (true) {
                  Socket accepted = server.accept();
                  connections.add(accepted);
                  Thread.startVirtualThread(() -> serve(accepted, opening));
                }
              } catch (IOException e) {
                // The test has ended.
              }
            });
  }

  public static String response(int status, String body, String... headers) {
    StringBuilder head = new StringBuilder("HTTP/1.1 " + status + " Any\r\n");
    for (String header : headers) {
      head.append(header).append("\r\n");
    }
    return head + "Content-Length: " + body.getBytes(UTF_8).length + "\r\n\r\n" + body;
  }

  /** An empty response closes the connection. */
  public void respond(Function<Received, String> responses) {
    this.responses = responses;
  }

  public void respond(int status, String body, String... headers) {
    respond(request -> response(status, body, headers));
  }

  public int port() {
    return server.getLocalPort();
  }

  public String url() {
    return "http://127.0.0.1:" + port();
  }

  int connections() {
    return connections.size();
  }

  private void serve(Socket accepted, Opening opening) {
    try (accepted) {
      Socket socket;
      try {
        socket = opening.open(accepted);
      } catch (IOException refused) {
        // Closing with unread bytes would reset the connection before the client has read why.
        accepted.shutdownOutput();
        accepted.getInputStream().transferTo(OutputStream.nullOutputStream());
        return;
      }
      while (true) {
        Received request = read(socket);
        received.add(request);
        String response = responses.apply(request);
        if (response.isEmpty()) {
          return;
        }
        socket.getOutputStream().write(response.getBytes(UTF_8));
      }
    } catch (IOException e) {
      // The client has closed the connection, or the test has ended.
    }
  }

  static Received read(Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    String line = line(in).replace(" HTTP/1.1", "");
    Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (String header = line(in); !header.isEmpty(); header = line(in)) {
      String[] parts = header.split(": ", 2);
      if (parts.length < 2) {
        throw new IOException("not HTTP");
      }
      headers.merge(parts[0], parts[1], (first, next) -> first + ", " + next);
    }
    int length = Integer.parseInt(headers.getOrDefault("Content-Length", "0"));
    return new Received(socket, line, headers, in.readNBytes(length));
  }

  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new IOException("the connection has ended");
      }
      line.append((char) next);
    }
    return line.toString().replace("\r", "");
  }

  @Override
  public void close() throws IOException {
    server.close();
    // The port is open until accept() has returned.
    await().pollInterval(Duration.ofMillis(1)).until(() -> !acceptor.isAlive());
    for (Socket connection : connections) {
      connection.close();
    }
  }
}
