package io.escapement.boot;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ledger.wake.WakeUps;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/**
 * Runs ingest and the relay in the application, through {@code io.escapement.assembly.HostedParts}.
 */
public final class ApplicationServer implements SmartLifecycle {
  public static final String ENABLED = "escapement.server.enabled";

  private record Run(CompletableFuture<Boolean> stop, CompletableFuture<Void> ended) {}

  private final Map<String, String> settings;
  private final WakeUps wakeUps;
  private final Map<String, String> states = new ConcurrentSkipListMap<>();
  private volatile @Nullable Run run;

  public ApplicationServer(Config config, WakeUps wakeUps) {
    this.wakeUps = wakeUps;
    settings = config.values();
    for (Key key : Key.values()) {
      if (config.isDefault(key)) {
        settings.remove(key.key());
      }
    }
    // Two copies of Kafka's classes would race for the JMX names of one id.
    settings.put(
        "kafka.client.id", settings.getOrDefault("kafka.client.id", "escapement") + "-server");
    // With LZ4, JDK 24 and newer warn of native code unless the application's launcher allows it.
    if (settings.putIfAbsent("kafka.compression.type", "gzip") == null) {
      settings.putIfAbsent("kafka.compression.gzip.level", "1");
    }
    // Commands would need an operator's rights.
    settings.putIfAbsent(Key.INGEST_COMMANDS.key(), "false");
  }

  @Override
  public void start() {
    ClassLoader loader = ServerClassLoader.get();
    CompletableFuture<Boolean> stop = new CompletableFuture<>();
    Runnable parts;
    try {
      parts =
          loader
              .loadClass("io.escapement.assembly.HostedParts")
              .asSubclass(Runnable.class)
              .getConstructor(Map.class, Map.class, CompletableFuture.class, WakeUps.class)
              .newInstance(settings, states, stop, wakeUps);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("escapement-server must have the version of the starter", e);
    }
    run =
        new Run(
            stop,
            CompletableFuture.runAsync(
                parts,
                body -> {
                  // It also keeps an application without a web server alive.
                  Thread thread =
                      ClientLogs.quietly(
                          () ->
                              Thread.ofPlatform()
                                  .daemon(false)
                                  .name("escapement-server")
                                  .unstarted(body));
                  thread.setContextClassLoader(loader);
                  thread.start();
                }));
  }

  /** For each part, its state and then its troubles. */
  public Map<String, String> states() {
    return states;
  }

  public boolean isStarting() {
    return states.containsValue("STARTING");
  }

  /** Waiting for a server is no failure: the application may well work without Kafka. */
  public boolean hasFailed() {
    return states.values().stream().anyMatch(state -> state.startsWith("FAILED"));
  }

  @Override
  public void stop() {
    Run current = run;
    run = null;
    if (current != null) {
      current.stop().complete(true);
      current.ended().join();
    }
  }

  @Override
  public boolean isRunning() {
    return run != null;
  }

  /** It stops after the dispatcher, so the relay still sends the last outcomes. */
  @Override
  public int getPhase() {
    return 0;
  }
}
