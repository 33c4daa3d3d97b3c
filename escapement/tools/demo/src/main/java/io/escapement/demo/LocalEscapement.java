package io.escapement.demo;

import io.escapement.api.Channel;
import io.escapement.api.TaskHandler;
import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.assembly.Part;
import io.escapement.assembly.Parts;
import io.escapement.compat.LegacyExtensions;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.demo.handlers.BookingHandler;
import io.escapement.demo.handlers.InvoiceHandler;
import io.escapement.demo.handlers.ReminderHandler;
import io.escapement.demo.sample.SampleChannel;
import io.escapement.demo.sample.SampleHandler;
import io.escapement.dispatcher.Extensions;
import io.escapement.dispatcher.http.HttpChannel;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.EmbeddedStack;
import io.escapement.embedded.stub.StubProcess;
import io.escapement.kafka.KafkaMode;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.ReadLedger;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** PostgreSQL, Kafka, all parts and the demo's provider, started on this machine. */
record LocalEscapement(EmbeddedStack stack, DemoProvider provider, Assembly assembly, Parts parts)
    implements AutoCloseable {

  static final Duration READY_TIMEOUT = Duration.ofSeconds(30);

  static LocalEscapement start(
      Config config, EmbeddedStack.Config servers, Consumer<String> output) {
    return start(config, servers, false, output);
  }

  /** With {@code sample}, it also defines the kinds and schedules of the sample traffic. */
  static LocalEscapement start(
      Config config, EmbeddedStack.Config servers, boolean sample, Consumer<String> output) {
    requireKafkaForSample(config, sample);
    EmbeddedStack.Config needed = neededServers(config, servers);
    output.accept(
        "starting PostgreSQL%s in %s"
            .formatted(needed.withBroker() ? " and Kafka" : "", servers.directory()));
    // Its JVM starts while the servers do.
    CompletableFuture<DemoProvider> starting =
        CompletableFuture.supplyAsync(
            () -> new DemoProvider(StubProcess.start()),
            Thread.ofPlatform().daemon().name("provider-start")::start);
    Parts parts = new Parts();
    EmbeddedStack stack = null;
    try {
      stack = EmbeddedStack.start(needed);
      output.accept("migrating the ledger" + (needed.withBroker() ? ", creating the topics" : ""));
      Assembly assembly = migrate(config, stack);
      requireKafkaForSample(assembly.config(), sample);
      boolean kafka = !KafkaMode.isOff(assembly.config());
      try (OperatorLedger operator = new OperatorLedger(assembly.config().ledger())) {
        if (operator.kinds().isEmpty()) {
          DemoSetup.defineKinds(stack, operator);
        }
        DemoSetup.prepareSample(stack, operator, sample);
        if (kafka) {
          DemoReminders.define(assembly.config(), operator, DemoSetup.queue(operator));
        }
      }
      assembly.createTopics(List.of());
      DemoProvider provider = await(starting);
      output.accept(
          "starting " + (kafka ? "relay, dispatcher, ingest and views" : "dispatcher and ingest"));
      if (kafka) {
        parts.add(assembly.startRelay());
      }
      parts.add(startDispatcher(assembly, provider, servers.directory().resolve("channels")));
      parts.add(assembly.startIngest());
      if (kafka) {
        parts.add(assembly.startViews());
      }
      parts.awaitReady(READY_TIMEOUT);
      return new LocalEscapement(stack, provider, assembly, parts);
    } catch (RuntimeException e) {
      closeAfter(e, parts, starting.exceptionally(_ -> null).join(), stack);
      throw e;
    }
  }

  /** Without {@code kafka.enabled}, the ledger decides later if the directory has no broker yet. */
  static EmbeddedStack.Config neededServers(Config config, EmbeddedStack.Config servers) {
    return KafkaMode.setting(config).orElseGet(() -> !servers.hasOnlyPostgres())
        ? servers
        : servers.withoutBroker();
  }

  /** Migrates, and starts the broker if the ledger needs one. The assembly knows the mode. */
  static Assembly migrate(Config given, EmbeddedStack stack) {
    Key brokers = Key.KAFKA_BOOTSTRAP_SERVERS;
    Config config =
        given.withServers(stack.jdbcUrl(), EmbeddedDatabase.USER, brokers.defaultValue());
    Assembly assembly = new Assembly(config);
    try {
      assembly.migrate();
    } catch (LedgerUnavailableException e) {
      if (String.valueOf(e.getMessage()).startsWith(Key.KAFKA_ENABLED.key())) {
        throw new CommandFailure(
            "kafka.enabled is false, but the ledger in %s has used Kafka; keep Kafka, or use another directory"
                .formatted(stack.directory()),
            e);
      }
      throw e;
    }
    if (!assembly.migratesWithKafka()) {
      return assembly.with(Key.KAFKA_ENABLED, "false");
    }
    stack.startBroker();
    return assembly.with(brokers, stack.bootstrapServers());
  }

  private static void requireKafkaForSample(Config config, boolean sample) {
    if (sample && KafkaMode.isOff(config)) {
      throw new ConfigException(
          "--sample needs Kafka, but kafka.enabled is false; leave one of them out");
    }
  }

  private static DemoProvider await(CompletableFuture<DemoProvider> starting) {
    try {
      return starting.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /**
   * Runs the demo's handlers and any others on the class path, each class once. If there are no
   * others, the configured queues are left to the user's own dispatchers.
   */
  private static Part startDispatcher(Assembly assembly, DemoProvider provider, Path directory) {
    Config config = assembly.config();
    Map<Class<?>, TaskHandler> handlers = new LinkedHashMap<>();
    for (TaskHandler own :
        List.of(new BookingHandler(), new InvoiceHandler(), new ReminderHandler())) {
      handlers.put(own.getClass(), own);
    }
    int ofDemo = handlers.size();
    Extensions.load(TaskHandler.class).forEach(one -> handlers.putIfAbsent(one.getClass(), one));
    Set<String> queues = new TreeSet<>();
    List<TaskHandler> all = new ArrayList<>(handlers.values());
    List<Channel> channels = new ArrayList<>();
    try (ReadLedger reader = new ReadLedger(config.ledger())) {
      if (provider.configure(reader, directory)) {
        channels.addAll(HttpChannel.load(directory));
      }
      // Also if no sample is wanted now: its kinds stay, and its last requests may still be in
      // Kafka.
      if (DemoSetup.hasSample(reader)) {
        all.addAll(SampleHandler.all());
        channels.add(new SampleChannel());
      }
      queues.add(DemoSetup.queue(reader));
    }
    if (handlers.size() > ofDemo
        || LegacyExtensions.exist()
        || !config.text(Key.DISPATCHER_CHANNELS).isEmpty()
        || ServiceLoader.load(Channel.class).stream().findAny().isPresent()) {
      queues.addAll(config.names(Key.DISPATCHER_QUEUES));
    }
    return assembly
        .with(Key.DISPATCHER_QUEUES, String.join(",", queues))
        .startDispatcher(all, channels);
  }

  /** Stops ingest, dispatcher, relay, provider, Kafka and PostgreSQL, in this order. */
  @Override
  public void close() throws IOException {
    try (stack;
        provider) {
      parts.close();
    }
  }

  private static void closeAfter(
      RuntimeException cause,
      Parts parts,
      @Nullable DemoProvider provider,
      @Nullable EmbeddedStack stack) {
    try (stack;
        provider) {
      parts.close();
    } catch (IOException | RuntimeException e) {
      cause.addSuppressed(e);
    }
  }
}
