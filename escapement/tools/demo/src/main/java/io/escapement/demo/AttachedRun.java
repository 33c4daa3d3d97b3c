package io.escapement.demo;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Parts;
import io.escapement.cli.StopSignal;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.console.Console;
import io.escapement.embedded.EmbeddedStack;
import io.escapement.embedded.TemporaryDatabase;
import io.escapement.embedded.stub.StubProvider;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.KafkaMode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Runs {@code up} as the child of an application or its tests. It stops when its standard input
 * ends. That happens on every platform, even if the parent is killed. Its embedded broker creates
 * topics by itself, as Kafka does by default, because applications rely on that.
 */
final class AttachedRun {

  /** The servers to run on. */
  enum Mode {
    /** Embedded, with the console. The data stays. */
    DEVELOPMENT,
    /** Embedded. The data is deleted. */
    EMBEDDED,
    /** The configured ones, which nobody else uses. */
    CONTAINERS,
    /** A temporary database and temporary topics on the configured ones. */
    GIVEN
  }

  private final Consumer<String> output;

  /** Ctrl-C reaches the parent too, which needs the servers until its handlers have ended. */
  private final CompletableFuture<Void> stop = StopSignal.installIgnoringCtrlC().requested();

  AttachedRun(Consumer<String> output) {
    this.output = output;
  }

  void run(Mode mode, Config config) throws IOException, InterruptedException {
    Thread.ofPlatform().daemon().name("end-of-input").start(this::stopAtEndOfInput);
    switch (mode) {
      case DEVELOPMENT -> runKept(config);
      case EMBEDDED -> runTemporary(config);
      case CONTAINERS -> migrateAndRun(config);
      case GIVEN -> runIsolated(config);
    }
  }

  private void runKept(Config config) throws IOException, InterruptedException {
    EmbeddedStack.Config servers = UpCommand.servers(config).creatingTopics();
    try (EmbeddedStack stack =
        EmbeddedStack.start(LocalEscapement.neededServers(config, servers))) {
      UpCommand.logTo(stack.directory().resolve("logs"));
      runParts(LocalEscapement.migrate(config, stack), true);
    }
  }

  private void runTemporary(Config config) throws IOException, InterruptedException {
    EmbeddedStack.Config servers =
        new EmbeddedStack.Config(
            Files.createTempDirectory("escapement-test"), UpCommand.DATABASE, 0, 0, true);
    try (StubProvider provider = StubProvider.start(StubProvider.Config.ephemeral());
        LocalEscapement local =
            LocalEscapement.start(
                config, servers.creatingTopics(), provider.url(), Set.of(), line -> {})) {
      serve(local.assembly(), local.parts(), "");
    }
  }

  /** Others may use given servers, and the test kit cancels every task that it finds. */
  private void runIsolated(Config config) throws InterruptedException {
    String name = "escapement_test_" + UUID.randomUUID().toString().substring(0, 8);
    try (Cluster cluster = KafkaMode.isOff(config) ? null : Cluster.connect(config);
        TemporaryDatabase database =
            new TemporaryDatabase(
                config.text(Key.LEDGER_URL),
                config.text(Key.LEDGER_USER),
                config.text(Key.LEDGER_PASSWORD),
                name)) {
      try {
        migrateAndRun(
            config
                .with(Key.LEDGER_URL, database.url())
                .with(Key.RELAY_SLOT, name)
                .with(Key.TOPICS_PREFIX, name));
      } finally {
        if (cluster != null) {
          cluster.deleteTopicsStartingWith(name);
        }
      }
    }
  }

  private void migrateAndRun(Config config) throws InterruptedException {
    Assembly assembly = new Assembly(config);
    assembly.migrate();
    runParts(assembly, false);
  }

  private void runParts(Assembly assembly, boolean withConsole) throws InterruptedException {
    Config config = assembly.config();
    assembly.createTopics(List.of());
    try (Parts parts = new Parts();
        Console console = withConsole ? UpCommand.openConsole(config) : null) {
      if (KafkaMode.isOff(config)) {
        parts.add(assembly.startIngest());
      } else {
        parts.add(assembly.startRelay());
        parts.add(assembly.startIngest());
        parts.add(assembly.startViews());
      }
      parts.awaitReady(LocalEscapement.READY_TIMEOUT);
      serve(assembly, parts, console == null ? "" : console.address());
    }
  }

  private void serve(Assembly assembly, Parts parts, String console) throws InterruptedException {
    output.accept(Addresses.json(assembly.config(), console, ""));
    parts.await(stop);
  }

  private void stopAtEndOfInput() {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
      stop.complete(null);
    } catch (IOException e) {
      stop.completeExceptionally(e);
    }
  }
}
