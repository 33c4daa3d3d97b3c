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
import io.escapement.console.Console;
import io.escapement.demo.handlers.BookingHandler;
import io.escapement.demo.handlers.InvoiceHandler;
import io.escapement.demo.handlers.ReminderHandler;
import io.escapement.demo.sample.SampleChannel;
import io.escapement.demo.sample.SampleHandler;
import io.escapement.dispatcher.Extensions;
import io.escapement.dispatcher.http.HttpChannel;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.EmbeddedStack;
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

/** PostgreSQL, Kafka and all parts, started on this machine. */
record LocalEscapement(
    EmbeddedStack stack, Assembly assembly, Parts parts, @Nullable Console console)
    implements AutoCloseable {

  static final Duration READY_TIMEOUT = Duration.ofSeconds(30);

  enum Extra {
    CONSOLE,
    /** The kinds and schedules of the sample traffic. */
    SAMPLE
  }

  /** Starts everything. The demo's channel calls the stub whose base URL is {@code provider}. */
  static LocalEscapement start(
      Config config,
      EmbeddedStack.Config servers,
      String provider,
      Set<Extra> extras,
      Consumer<String> output) {
    boolean sample = extras.contains(Extra.SAMPLE);
    requireKafkaForSample(config, sample);
    EmbeddedStack.Config needed = neededServers(config, servers);
    output.accept(
        "starting PostgreSQL%s in %s"
            .formatted(needed.withBroker() ? " and Kafka" : "", servers.directory()));
    Preload.start();
    Parts parts = new Parts();
    EmbeddedStack stack = null;
    CompletableFuture<@Nullable Console> console = CompletableFuture.completedFuture(null);
    try {
      stack = EmbeddedStack.start(needed);
      output.accept("migrating the ledger" + (needed.withBroker() ? ", creating the topics" : ""));
      Assembly assembly = migrate(config, stack);
      requireKafkaForSample(assembly.config(), sample);
      if (extras.contains(Extra.CONSOLE)) {
        console = CompletableFuture.supplyAsync(() -> UpCommand.openConsole(assembly.config()));
      }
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
      return new LocalEscapement(stack, assembly, parts, await(console));
    } catch (RuntimeException e) {
      closeAfter(e, parts, console.exceptionally(_ -> null).join(), stack);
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

  private static @Nullable Console await(CompletableFuture<@Nullable Console> opening) {
    try {
      return opening.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  String consoleAddress() {
    return console == null ? "" : console.address();
  }

  /**
   * Runs the demo's handlers and any others on the class path, each class once. If there are no
   * others, the configured queues are left to the user's own dispatchers.
   */
  private static Part startDispatcher(Assembly assembly, String provider, Path directory) {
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
      if (DemoProvider.configure(reader, provider, directory)) {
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

  /** Stops the console, ingest, dispatcher, relay, Kafka and PostgreSQL, in this order. */
  @Override
  public void close() throws IOException {
    try (stack;
        parts) {
      if (console != null) {
        console.close();
      }
    }
  }

  private static void closeAfter(
      RuntimeException cause,
      Parts parts,
      @Nullable Console console,
      @Nullable EmbeddedStack stack) {
    try (stack;
        console) {
      parts.close();
    } catch (IOException | RuntimeException e) {
      cause.addSuppressed(e);
    }
  }
}
