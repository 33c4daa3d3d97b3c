package io.escapement.console;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.Utf8ByteOutput;
import io.escapement.console.view.Frame;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.LedgerUrl;
import io.escapement.ledger.Texts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP server: checks access, routes requests and renders the replies. */
public final class Console implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Console.class);

  private static final Map<String, String> FILES =
      Map.of(
          "/style.css", "text/css; charset=utf-8",
          "/script.js", "text/javascript; charset=utf-8",
          "/icon.svg", "image/svg+xml");

  private static final String HTML = "text/html; charset=utf-8";
  private static final int POOL = 4;

  private final TemplateEngine templates =
      TemplateEngine.createPrecompiled(
          null, ContentType.Html, Console.class.getClassLoader(), "io.escapement.console.pages");
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<String, Frame.Message> messages = new ConcurrentHashMap<>();
  private final HttpServer server;
  private final Access access;
  private final ConsoleLedger ledger;
  private final @Nullable ConsoleOperator operator;
  private final Frame.LedgerName name;
  private final Watch watch;

  private Console(ConsoleConfig config, HttpServer server) {
    this.server = server;
    this.access = new Access(config, server.getAddress().getAddress());
    this.ledger = new ConsoleLedger(config.reader().withPoolSize(POOL));
    LedgerConfig login = config.operator();
    ConsoleOperator opened = null;
    try {
      opened = login == null ? null : new ConsoleOperator(login.withPoolSize(POOL));
      this.operator = opened;
      this.name =
          new Frame.LedgerName(
              ledger.database(), String.join(", ", LedgerUrl.of(config.reader().url()).hosts()));
      this.watch = new Watch(ledger);
    } catch (RuntimeException e) {
      if (opened != null) {
        opened.close();
      }
      ledger.close();
      throw e;
    }
  }

  /**
   * Starts the server.
   *
   * @throws ConsoleException if a setting is wrong
   */
  public static Console open(ConsoleConfig config) {
    int colon = config.listen().lastIndexOf(':');
    HttpServer server;
    try {
      server =
          HttpServer.create(
              new InetSocketAddress(
                  config.listen().substring(0, colon),
                  Integer.parseInt(config.listen().substring(colon + 1))),
              0);
    } catch (IOException | IllegalArgumentException e) {
      throw new ConsoleException(
          "console.listen is %s: %s; choose an address of this host and a free port, 0 for any"
              .formatted(config.listen(), e.getMessage()),
          e);
    }
    try {
      Console console = new Console(config, server);
      server.setExecutor(console.threads);
      server.createContext("/", console::handle);
      server.start();
      return console;
    } catch (RuntimeException e) {
      // HttpServer releases its port on stop() only if it was started.
      server.start();
      server.stop(0);
      throw e;
    }
  }

  /** The URL of the overview page. */
  public String address() {
    InetSocketAddress address = server.getAddress();
    return "http://" + address.getHostString() + ":" + address.getPort();
  }

  private void handle(HttpExchange exchange) throws IOException {
    Headers headers = exchange.getResponseHeaders();
    headers.set(
        "Content-Security-Policy",
        "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self';"
            + " connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'");
    headers.set("X-Content-Type-Options", "nosniff");
    headers.set("Referrer-Policy", "same-origin");
    headers.set("Cache-Control", "no-store");
    try (exchange) {
      String person = null;
      try {
        person = access.person(exchange);
        route(exchange, person);
      } catch (HttpError e) {
        if (e.status() == 401) {
          headers.set("WWW-Authenticate", "Basic realm=\"Escapement\", charset=\"UTF-8\"");
        }
        sendError(exchange, person, e.status(), String.valueOf(e.getMessage()));
      } catch (LedgerException | LedgerUnavailableException e) {
        LOG.info("a page failed", e);
        if (e instanceof LedgerException failed && failed.blamesContent()) {
          sendError(exchange, person, 400, OperatorActions.reasonOf(failed));
        } else {
          sendError(exchange, person, 503, Texts.oneLine(e));
        }
      } catch (RuntimeException e) {
        LOG.error("a page failed", e);
        sendError(exchange, person, 500, "Internal error. See the console's log.");
      }
    }
  }

  private void route(HttpExchange exchange, String person) throws IOException, HttpError {
    String path = exchange.getRequestURI().getPath();
    Form form = Form.of(exchange);
    if (exchange.getRequestMethod().equals("POST")) {
      send(exchange, person, actions().post(path, form, person));
    } else if (path.equals("/payload") || path.equals("/result")) {
      boolean result = path.equals("/result");
      send(exchange, person, actions().payload(form.number("task"), result, person));
    } else if (FILES.containsKey(path)) {
      sendFile(exchange, path, FILES.get(path));
    } else {
      send(exchange, person, new Pages(ledger, watch.view()).get(path, form));
    }
  }

  private OperatorActions actions() throws HttpError {
    if (operator == null) {
      throw new HttpError(403, "This console is read-only. Set console.operator-user.");
    }
    return new OperatorActions(ledger, operator);
  }

  private void send(HttpExchange exchange, String person, Reply reply) throws IOException {
    switch (reply) {
      case Reply.Page page -> {
        String path = exchange.getRequestURI().getPath();
        Frame frame =
            new Frame(
                page.title(),
                path,
                page.live(),
                name,
                person,
                operator != null,
                takeMessage(exchange, person),
                watch.view());
        Map<String, Object> parameters = new HashMap<>(page.parameters());
        parameters.put("frame", frame);
        render(exchange, 200, page.template(), parameters);
      }
      case Reply.Redirect redirect -> {
        messages.put(person, new Frame.Message(redirect.message(), redirect.succeeded()));
        watch.refresh();
        exchange.getResponseHeaders().set("Location", redirect.path());
        exchange.sendResponseHeaders(303, -1);
      }
    }
  }

  /** A page that refreshes itself in another tab must not take the message. */
  private Frame.@Nullable Message takeMessage(HttpExchange exchange, String person) {
    return exchange.getRequestHeaders().containsKey("X-Refresh") ? null : messages.remove(person);
  }

  /** If the database fails during a change, only the error page can say how far the change got. */
  private void sendError(HttpExchange exchange, @Nullable String person, int status, String message)
      throws IOException {
    if (exchange.getResponseCode() == -1) {
      Frame.Message result = person == null ? null : takeMessage(exchange, person);
      render(
          exchange,
          status,
          "error",
          Map.of("message", message, "result", result == null ? "" : result.text()));
    }
  }

  private void render(
      HttpExchange exchange, int status, String template, Map<String, Object> parameters)
      throws IOException {
    Utf8ByteOutput output = new Utf8ByteOutput();
    templates.render(template + ".jte", parameters, output);
    exchange.getResponseHeaders().set("Content-Type", HTML);
    exchange.sendResponseHeaders(status, output.getContentLength());
    output.writeTo(exchange.getResponseBody());
  }

  private static void sendFile(HttpExchange exchange, String path, String type) throws IOException {
    try (InputStream file =
        Objects.requireNonNull(Console.class.getResourceAsStream(path.substring(1)))) {
      byte[] content = file.readAllBytes();
      exchange.getResponseHeaders().set("Content-Type", type);
      exchange.sendResponseHeaders(200, content.length);
      exchange.getResponseBody().write(content);
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.close();
    watch.close();
    if (operator != null) {
      operator.close();
    }
    ledger.close();
  }
}
