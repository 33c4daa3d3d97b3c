package io.escapement.demo;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Parts;
import io.escapement.cli.ConfiguredCommand;
import io.escapement.cli.OptionalCommand;
import io.escapement.cli.StopSignal;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.embedded.EmbeddedStack;
import io.escapement.embedded.TemporaryDatabase;
import io.escapement.kafka.Cluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The process that {@code escapement-test} starts. It stops and removes its data when its standard
 * input ends. That happens on every platform, even if the JVM of the tests is killed.
 */
@Command(name = "test-kit", hidden = true, description = "Internal: started by escapement-test.")
public final class TestKitCommand extends ConfiguredCommand implements OptionalCommand {

  private enum ServerSource {
    EMBEDDED,
    CONTAINERS,
    GIVEN
  }

  @Parameters private ServerSource source = ServerSource.EMBEDDED;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Config config = config();
    CompletableFuture<Void> stop = StopSignal.install().requested();
    Thread.ofPlatform().daemon().name("end-of-input").start(() -> stopAtEndOfInput(stop));
    switch (source) {
      case EMBEDDED -> runEmbedded(config, stop);
      case CONTAINERS -> runParts(config, stop);
      case GIVEN -> runIsolated(config, stop);
    }
    return DONE;
  }

  private void runEmbedded(Config config, CompletableFuture<Void> stop)
      throws IOException, InterruptedException {
    EmbeddedStack.Config servers =
        new EmbeddedStack.Config(
            Files.createTempDirectory("escapement-test"), UpCommand.DATABASE, 0, 0, true);
    try (LocalEscapement local = LocalEscapement.start(config, servers, line -> {})) {
      printAddresses(local.assembly().config());
      local.parts().await(stop);
    }
  }

  /** Others may use given servers, and the test kit cancels every task that it finds. */
  private void runIsolated(Config config, CompletableFuture<Void> stop)
      throws InterruptedException {
    String name = "escapement_test_" + UUID.randomUUID().toString().substring(0, 8);
    try (Cluster cluster = Cluster.connect(config);
        TemporaryDatabase database =
            new TemporaryDatabase(
                config.text(Key.LEDGER_URL),
                config.text(Key.LEDGER_USER),
                config.text(Key.LEDGER_PASSWORD),
                name)) {
      try {
        runParts(
            config
                .with(Key.LEDGER_URL, database.url())
                .with(Key.RELAY_SLOT, name)
                .with(Key.TOPICS_PREFIX, name),
            stop);
      } finally {
        cluster.deleteTopicsStartingWith(name);
      }
    }
  }

  private void runParts(Config config, CompletableFuture<Void> stop) throws InterruptedException {
    Assembly assembly = new Assembly(config);
    assembly.migrate();
    assembly.createTopics(List.of());
    try (Parts parts = new Parts()) {
      parts.add(assembly.startRelay());
      parts.add(assembly.startIngest());
      parts.add(assembly.startViews());
      parts.awaitReady(LocalEscapement.READY_TIMEOUT);
      printAddresses(config);
      parts.await(stop);
    }
  }

  private void printAddresses(Config config) {
    print(
        String.join(
            "\t",
            "ready",
            config.text(Key.LEDGER_URL),
            config.text(Key.KAFKA_BOOTSTRAP_SERVERS),
            config.text(Key.TOPICS_PREFIX)));
  }

  private static void stopAtEndOfInput(CompletableFuture<Void> stop) {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
      stop.complete(null);
    } catch (IOException e) {
      stop.completeExceptionally(e);
    }
  }
}
