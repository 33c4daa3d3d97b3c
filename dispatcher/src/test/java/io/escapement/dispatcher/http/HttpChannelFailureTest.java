package io.escapement.dispatcher.http;

import static io.escapement.dispatcher.http.HttpChannelFixture.call;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.hc.client5.http.impl.InMemoryDnsResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls that get no whole answer: {@code Refused} only if nothing of the request was written. The
 * server is a bare socket, so that it can fail at any moment.
 */
class HttpChannelFailureTest {

  /** What the server does with one connection; then it closes it. */
  @FunctionalInterface
  private interface Conversation {
    void hold(Socket socket) throws IOException;
  }

  private static final Duration SHORT = Duration.ofSeconds(1);
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final String ACCEPTED = "HTTP/1.1 202 Accepted\r\nContent-Length: 0\r\n\r\n";

  @TempDir Path directory;
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<Socket> connections = new CopyOnWriteArrayList<>();
  private ServerSocket server;

  /** The first call loads the client's classes, which can take longer than a short timeout. */
  @BeforeAll
  static void loadClasses(@TempDir Path directory) throws IOException {
    HttpServer any =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    any.start();
    HttpChannel channel =
        HttpChannelFixture.channel(
            directory, "url = http://127.0.0.1:" + any.getAddress().getPort());
    assertThat(channel.send(call(null, "x", LONG))).isInstanceOf(SendResult.Unclear.class);
    channel.close();
    any.stop(0);
  }

  @BeforeEach
  void open() throws IOException {
    server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void close() throws IOException {
    server.close();
    for (Socket connection : connections) {
      connection.close();
    }
  }

  @Test
  void aRefusedConnectionWasNotSent() throws Exception {
    server.close();
    assertThat(send("", LONG)).isInstanceOf(SendResult.Refused.class);
  }

  @Test
  void anUnknownHostWasNotSent() throws Exception {
    HttpChannel channel =
        HttpChannelFixture.channel(
            directory, "url = http://no-such-host.invalid/", new InMemoryDnsResolver());
    assertThat(channel.send(call(null, "x", LONG))).isInstanceOf(SendResult.Refused.class);
  }

  @Test
  void aConnectionThatIsNotMadeInTimeWasNotSent() throws Exception {
    // Nobody accepts, so the kernel leaves further connections unanswered once the backlog is full.
    for (int i = 0; i < 2; i++) {
      connections.add(new Socket(server.getInetAddress(), server.getLocalPort()));
    }
    assertThat(send("connect-timeout-ms = 200", LONG)).isInstanceOf(SendResult.Refused.class);
    assertThat(send("", SHORT)).isInstanceOf(SendResult.Refused.class);
  }

  @Test
  void aFailedTlsHandshakeWasNotSent() throws Exception {
    serve(socket -> socket.getOutputStream().write("what?".getBytes(US_ASCII)));
    assertThat(send("url = https://127.0.0.1:" + server.getLocalPort(), LONG))
        .isInstanceOf(SendResult.Refused.class);
  }

  @Test
  void aTlsHandshakeWithoutEndWasNotSent() throws Exception {
    serve(socket -> socket.getInputStream().transferTo(OutputStream.nullOutputStream()));
    assertThat(send("url = https://127.0.0.1:" + server.getLocalPort(), SHORT))
        .isInstanceOf(SendResult.Refused.class);
  }

  @Test
  void silenceAfterTheRequestIsATimeout() throws Exception {
    serve(
        socket -> {
          readRequest(socket);
          socket.getInputStream().read();
        });
    assertThat(send("", SHORT)).isInstanceOf(SendResult.Timeout.class);
    assertThat(requests).hasSize(1);
  }

  @Test
  void anAnswerThatTricklesInIsATimeout() throws Exception {
    serve(
        socket -> {
          readRequest(socket);
          trickle(socket, "HTTP/1.1 202 Accepted" + " ".repeat(100));
        });
    assertThat(send("", SHORT)).isInstanceOf(SendResult.Timeout.class);
  }

  @Test
  void aConnectionThatBreaksAfterTheRequestIsAnIoError() throws Exception {
    serve(this::readRequest, this::readRequest);
    assertThat(send("", LONG)).isInstanceOf(SendResult.IoError.class);
    assertThat(requests).as("the client does not try again").hasSize(1);
  }

  @Test
  void headersWithoutEndAreAnIoError() throws Exception {
    serve(
        socket -> {
          readRequest(socket);
          socket.getOutputStream().write("HTTP/1.1 202 Accepted\r\n".getBytes(US_ASCII));
          while (true) {
            socket.getOutputStream().write("X-More: x\r\n".getBytes(US_ASCII));
          }
        });
    assertThat(send("", LONG)).isInstanceOf(SendResult.IoError.class);
  }

  @Test
  void aStatusCountsWithoutTheRestOfItsAnswer() throws Exception {
    String head = "HTTP/1.1 202 Accepted\r\nX-Id: m1\r\nContent-Length: 1000\r\n\r\n";
    serve(
        socket -> {
          readRequest(socket);
          socket.getOutputStream().write((head + "broken").getBytes(US_ASCII));
        },
        socket -> {
          readRequest(socket);
          socket.getOutputStream().write(head.getBytes(US_ASCII));
          trickle(socket, "x".repeat(1000));
        },
        socket -> {
          readRequest(socket);
          socket.getOutputStream().write(head.replace("1000", "9999999999").getBytes(US_ASCII));
          while (true) {
            socket.getOutputStream().write(new byte[1000]);
          }
        });
    SendResult accepted = new SendResult.Accepted("m1");
    assertThat(send("message-id-header = X-Id", LONG)).isEqualTo(accepted);
    assertThat(send("message-id-header = X-Id", SHORT)).isEqualTo(accepted);
    assertThat(send("message-id-header = X-Id", LONG)).as("without end").isEqualTo(accepted);
  }

  /** As servers do that limit the size of a request: they answer, and read no further. */
  @Test
  void anAnswerBeforeTheEndOfTheRequestCounts() throws Exception {
    serve(
        socket -> {
          socket.getInputStream().readNBytes(100);
          socket
              .getOutputStream()
              .write("HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n".getBytes(US_ASCII));
        });
    assertThat(channel("rejected = 413").send(call(null, "x".repeat(8 << 20), LONG)))
        .isEqualTo(new SendResult.Rejected("HTTP 413"));
  }

  @Test
  void anIdleConnectionThatTheServerHasClosedIsNotUsed() throws Exception {
    Conversation answer =
        socket -> {
          readRequest(socket);
          socket.getOutputStream().write(ACCEPTED.getBytes(US_ASCII));
        };
    serve(answer, answer);
    HttpChannel channel = channel("");
    assertThat(channel.send(call(null, "x", LONG))).isInstanceOf(SendResult.Accepted.class);
    await().until(() -> connections.get(0).isClosed());
    assertThat(channel.send(call(null, "x", LONG))).isInstanceOf(SendResult.Accepted.class);
  }

  @Test
  void aReusedConnectionThatBreaksMayHaveCarriedTheRequest() throws Exception {
    serve(
        socket -> {
          readRequest(socket);
          socket.getOutputStream().write(ACCEPTED.getBytes(US_ASCII));
          readRequest(socket);
        },
        this::readRequest);
    HttpChannel channel = channel("query.url = " + url() + "\nquery.not-found = 404");
    assertThat(channel.send(call(null, "x", LONG))).isInstanceOf(SendResult.Accepted.class);
    assertThat(channel.send(call(null, "x", LONG))).isInstanceOf(SendResult.IoError.class);
    assertThat(requests).as("the client does not try again").hasSize(2);
    assertThat(connections).hasSize(1);
    assertThat(channel.query(call(null, "x", LONG))).isInstanceOf(QueryResult.Failed.class);
    assertThat(requests).hasSize(3);
  }

  private String url() {
    return "http://127.0.0.1:" + server.getLocalPort();
  }

  private HttpChannel channel(String more) {
    return HttpChannelFixture.channel(
        directory, more.startsWith("url") ? more : "url = " + url() + "\n" + more);
  }

  private SendResult send(String more, Duration timeout) {
    HttpChannel channel = channel(more);
    try {
      return channel.send(call(null, "x", timeout));
    } finally {
      channel.close();
    }
  }

  /** Holds one conversation on each connection, in their order. */
  private void serve(Conversation... conversations) {
    Thread.startVirtualThread(
        () -> {
          for (Conversation conversation : conversations) {
            try (Socket socket = server.accept()) {
              connections.add(socket);
              conversation.hold(socket);
            } catch (IOException e) {
              // The client has closed the connection, or the test has ended.
            }
          }
        });
  }

  /** Reads a whole request; a call's body is {@code x}, a query has none. */
  private void readRequest(Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    StringBuilder request = new StringBuilder();
    while (!request.toString().endsWith(request.indexOf("GET") == 0 ? "\r\n\r\n" : "\r\n\r\nx")) {
      int next = in.read();
      if (next < 0) {
        return;
      }
      request.append((char) next);
    }
    requests.add(request.toString());
  }

  private static void trickle(Socket socket, String text) throws IOException {
    for (byte one : text.getBytes(US_ASCII)) {
      socket.getOutputStream().write(one);
      try {
        Thread.sleep(100);
      } catch (InterruptedException e) {
        return;
      }
    }
  }
}
