package io.escapement.embedded.stub;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * A stub of an HTTP provider. It accepts, refuses, drops or never answers calls as a script says,
 * and counts them. {@code docs/reference/stub-provider.md} describes its paths and steps.
 *
 * <p>Stores about 250 bytes for each reference, and nothing on disk.
 */
public final class StubProvider implements AutoCloseable {

  public static final int MAX_REFERENCES = 1_000_000;

  private static final int MAX_PORT = 65_535;
  private static final int BACKLOG = 1_024;

  /**
   * By default, the JDK's server closes connections that are idle for 30 seconds, and all idle ones
   * above 200. A client that sends at that moment would see a dropped connection that is in no
   * script. It also delays bodies until the client has acknowledged the headers.
   */
  private static final Map<String, String> SERVER_PROPERTIES =
      Map.of(
          "sun.net.httpserver.nodelay", "true",
          "sun.net.httpserver.idleInterval", "3600",
          "sun.net.httpserver.maxIdleConnections", "20000");

  private final HttpServer server;
  private final String host;
  private final ExecutorService handlers = Executors.newVirtualThreadPerTaskExecutor();
  private final HangingExchanges hanging = new HangingExchanges(HangingExchanges.LIMIT);
  private final MessageHandler messages;
  private final ControlHandler control;

  private StubProvider(
      HttpServer server,
      String host,
      References references,
      @Nullable SignatureVerifier signature) {
    this.server = server;
    this.host = host;
    this.messages = new MessageHandler(references, hanging, signature);
    this.control = new ControlHandler(references, messages, hanging);
  }

  /**
   * The stub's options.
   *
   * @param host name or address of this machine
   * @param port 0 for any free one
   * @param signingSecret Standard Webhooks secret, {@code whsec_} and base64; null accepts unsigned
   *     calls
   */
  public record Config(String host, int port, @Nullable String signingSecret) {

    /** The default host, which only this machine can reach. */
    public static final String LOOPBACK = "127.0.0.1";

    /** On a free loopback port, without signatures. */
    public static Config ephemeral() {
      return new Config(LOOPBACK, 0, null);
    }

    @Override
    public String toString() {
      String signed = signingSecret == null ? "" : ", signed";
      return "Config[" + host + ":" + port + signed + "]";
    }
  }

  /**
   * Starts a stub, which accepts connections when this returns.
   *
   * @throws StubStartException if the port is taken or an option is invalid
   */
  public static StubProvider start(Config config) {
    return start(config, MAX_REFERENCES);
  }

  static StubProvider start(Config config, int maxReferences) {
    if (config.port() < 0 || config.port() > MAX_PORT) {
      throw new StubStartException(
          "--port is " + config.port() + "; it must be from 0 (any free port) to " + MAX_PORT,
          true,
          null);
    }
    SignatureVerifier signature =
        config.signingSecret() == null ? null : SignatureVerifier.of(config.signingSecret());
    SERVER_PROPERTIES.forEach(
        (name, value) -> {
          if (System.getProperty(name) == null) {
            System.setProperty(name, value);
          }
        });
    StubProvider stub =
        new StubProvider(bind(config), config.host(), new References(maxReferences), signature);
    stub.server.setExecutor(stub.handlers);
    stub.server.createContext("/", stub::handle);
    stub.server.start();
    return stub;
  }

  public int port() {
    return server.getAddress().getPort();
  }

  /** The base URL, without a slash at the end. */
  public String url() {
    return "http://" + authority(host, port());
  }

  /** The line that {@code stub-provider} prints when it accepts connections. */
  public String greeting() {
    return "stub-provider listening on " + url();
  }

  /** Closes all connections at once. */
  @Override
  public void close() {
    server.stop(0);
    hanging.closeAll();
    messages.close();
    handlers.shutdownNow();
  }

  private void handle(HttpExchange exchange) {
    try {
      route(exchange);
    } catch (IOException disconnected) {
      exchange.close();
    }
  }

  private void route(HttpExchange exchange) throws IOException {
    try {
      if (HttpExchanges.isUnder(exchange, MessageHandler.PATH)) {
        messages.handle(exchange);
      } else if (HttpExchanges.isUnder(exchange, ControlHandler.PATH)) {
        control.handle(exchange);
      } else {
        throw new RequestException(404, "unknown path; use /messages or /stub");
      }
    } catch (RequestException e) {
      HttpExchanges.sendLine(exchange, e.status(), e.line());
    }
  }

  private static HttpServer bind(Config config) {
    try {
      InetAddress address = InetAddress.getByName(config.host());
      if (!address.isAnyLocalAddress() && NetworkInterface.getByInetAddress(address) == null) {
        throw new StubStartException(
            "--host: " + config.host() + " is not an address of this machine", true, null);
      }
      return HttpServer.create(new InetSocketAddress(address, config.port()), BACKLOG);
    } catch (UnknownHostException e) {
      throw new StubStartException(
          "--host: can't resolve " + config.host() + "; use an address of this machine", true, e);
    } catch (IOException e) {
      throw new StubStartException(
          "--port: can't listen on "
              + authority(config.host(), config.port())
              + ": "
              + e.getMessage()
              + "; choose another port, or 0 for any free one",
          false,
          e);
    }
  }

  private static String authority(String host, int port) {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
