package io.escapement.e2e.production;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.e2e.Distribution;
import io.escapement.e2e.Distribution.Started;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.AwaitDefaults;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A command that runs until it is stopped, as a service manager and a load balancer see it. */
final class RunningPart implements AutoCloseable {

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final String name;
  private final String command;
  private final boolean hasConsole;
  private final int healthPort = TestPorts.free();
  private final int consolePort = TestPorts.free();
  private final Started started;

  RunningPart(String name, List<String> arguments, Distribution distribution) throws IOException {
    this.name = name;
    this.command = arguments.getFirst();
    this.hasConsole = arguments.equals(List.of("console")) || arguments.equals(List.of("server"));
    started =
        distribution
            .with("ESCAPEMENT_HTTP_LISTEN", "127.0.0.1:" + healthPort)
            .with("ESCAPEMENT_CONSOLE_LISTEN", "127.0.0.1:" + consolePort)
            .start(arguments.toArray(String[]::new));
    Orphans.prevent(started.process().toHandle());
  }

  String name() {
    return name;
  }

  String command() {
    return command;
  }

  long pid() {
    return started.process().pid();
  }

  /** Empty if it is ready, and its console, if any, shows a page. Fails if it has ended. */
  List<String> whyNotReady() throws IOException, InterruptedException {
    if (!started.process().isAlive()) {
      throw new IllegalStateException(name + " has ended: " + started.read());
    }
    List<String> reasons = new ArrayList<>();
    try {
      if (!command.equals("console") && get(healthPort, "/health/ready").statusCode() != 200) {
        reasons.add(name + ": " + get(healthPort, "/health").body());
      }
      if (hasConsole && get(consolePort, "/").statusCode() != 200) {
        reasons.add(name + ": its console shows no page");
      }
    } catch (IOException e) {
      reasons.add(name + ": " + e);
    }
    return reasons;
  }

  boolean leadsTheRelay() throws IOException, InterruptedException {
    return get(healthPort, "/metrics")
        .body()
        .lines()
        .anyMatch(line -> line.startsWith("escapement_relay_leader") && line.endsWith(" 1.0"));
  }

  /** Sends SIGTERM. */
  void signal() {
    started.process().destroy();
  }

  void awaitOrderlyEnd() throws IOException, InterruptedException {
    started.process().waitFor(AwaitDefaults.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(started.read().exit())
        .as("the exit code of %s; see %s", name, started.err())
        .isZero();
  }

  /** {@code kill -9}. */
  @Override
  public void close() {
    started.process().destroyForcibly().onExit().join();
  }

  private static HttpResponse<String> get(int port, String path)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + port + path);
    return HTTP.send(
        HttpRequest.newBuilder(uri).timeout(AwaitDefaults.TIMEOUT).build(),
        BodyHandlers.ofString());
  }
}
