package io.escapement.e2e.production;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.production.Installation.Access;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/** The processes of an installation, and what each command used before any fault. */
final class Fleet implements AutoCloseable {

  static final List<String> PARTS = List.of("ingest", "relay", "dispatch", "views", "console");

  /** They take different ways to the database, and each must be ready after a failover. */
  private static final Map<String, Access> SERVERS =
      Map.of("pooled-server", Access.POOLED, "direct-server", Access.DIRECT);

  private final Installation installation;
  private final List<String> serverCommand;
  private final List<RunningPart> running = new ArrayList<>();
  private final Map<String, ProcessUsage> baselines = new HashMap<>();

  Fleet(Installation installation, String... serverFlags) {
    this.serverCommand = Stream.concat(Stream.of("server"), Stream.of(serverFlags)).toList();
    this.installation = installation;
  }

  void startSeparateParts() throws Exception {
    stop();
    for (String part : PARTS) {
      running.add(installation.start(part, List.of(part), Access.POOLED));
    }
    awaitReady();
  }

  void startServers() throws Exception {
    launchServers();
    awaitReady();
  }

  /** Starts those of the two that do not run, and does not wait for them. */
  void launchServers() throws Exception {
    if (running.stream().anyMatch(part -> !SERVERS.containsKey(part.name()))) {
      stop();
    }
    for (Map.Entry<String, Access> server : SERVERS.entrySet()) {
      if (running.stream().noneMatch(part -> part.name().equals(server.getKey()))) {
        running.add(installation.start(server.getKey(), serverCommand, server.getValue()));
      }
    }
  }

  void killServerThatLeadsTheRelay() throws Exception {
    for (RunningPart server : running) {
      if (server.leadsTheRelay()) {
        server.close();
        running.remove(server);
        return;
      }
    }
    throw new AssertionError("no relay leads");
  }

  void killOne(Random random) {
    running.remove(random.nextInt(running.size())).close();
  }

  /** Stops and starts one server after the other, with the installation's current settings. */
  void restartInTurn() throws Exception {
    for (RunningPart server : List.copyOf(running)) {
      server.signal();
      server.awaitOrderlyEnd();
      running.remove(server);
      startServers();
    }
  }

  void killAll() {
    close();
    running.clear();
  }

  /** Each must end with 0. */
  void stop() throws Exception {
    running.forEach(RunningPart::signal);
    for (RunningPart part : running) {
      part.awaitOrderlyEnd();
    }
    running.clear();
  }

  void awaitReady() {
    for (RunningPart part : running) {
      await()
          .pollInterval(Duration.ofMillis(300))
          .untilAsserted(() -> assertThat(part.whyNotReady()).isEmpty());
    }
  }

  boolean hasBaselines() {
    return running.stream().allMatch(part -> baselines.containsKey(part.command()));
  }

  /** The processes must have worked, and be idle now. */
  void measureBaselines() throws Exception {
    Map<Long, ProcessUsage> usage = measure();
    for (RunningPart part : running) {
      baselines.merge(part.command(), usage.get(part.pid()), ProcessUsage::max);
    }
  }

  /** Waits until threads and idle CPU time are back where they were, and prints them. */
  void awaitBaselines() {
    StringBuilder report = new StringBuilder();
    await()
        .untilAsserted(
            () -> {
              Map<Long, ProcessUsage> usage = measure();
              List<String> excess = new ArrayList<>();
              report.setLength(0);
              for (RunningPart part : running) {
                ProcessUsage before = baselines.get(part.command());
                ProcessUsage now = usage.get(part.pid());
                now.excessOver(before).forEach(line -> excess.add(part.name() + ": " + line));
                report.append("%s: %s; before: %s%n".formatted(part.name(), now, before));
              }
              assertThat(excess).isEmpty();
            });
    System.out.print(report);
  }

  @Override
  public void close() {
    running.forEach(RunningPart::close);
  }

  private Map<Long, ProcessUsage> measure() throws IOException, InterruptedException {
    return ProcessUsage.of(running.stream().map(RunningPart::pid).toList());
  }
}
