package io.escapement.demo;

import io.escapement.api.Channel;
import io.escapement.api.TaskHandler;
import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.assembly.Parts;
import io.escapement.compat.LegacyExtensions;
import io.escapement.config.Config;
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
    output.accept("starting PostgreSQL and Kafka in " + servers.directory());
    EmbeddedStack stack = EmbeddedStack.start(servers);
    output.accept("migrating the ledger, creating the topics");
    Parts parts = new Parts();
    DemoProvider provider = null;
    try {
      provider = new DemoProvider(StubProcess.start());
      Assembly assembly =
          new Assembly(
              config.withServers(stack.jdbcUrl(), EmbeddedDatabase.USER, stack.bootstrapServers()));
      assembly.migrate();
      try (OperatorLedger operator = new OperatorLedger(assembly.config().ledger())) {
        if (operator.kinds().isEmpty()) {
          DemoSetup.defineKinds(stack, operator);
        }
        DemoSetup.prepareSample(stack, operator, sample);
        DemoReminders.define(assembly.config(), operator, DemoSetup.queue(operator));
      }
      assembly.createTopics(List.of());
      output.accept("starting relay, dispatcher, ingest and views");
      parts.add(assembly.startRelay());
      parts.add(
          startDispatcher(assembly.config(), provider, servers.directory().resolve("channels")));
      parts.add(assembly.startIngest());
      parts.add(assembly.startViews());
      parts.awaitReady(READY_TIMEOUT);
      return new LocalEscapement(stack, provider, assembly, parts);
    } catch (RuntimeException e) {
      closeAfter(e, parts, provider, stack);
      throw e;
    }
  }

  /**
   * Runs the demo's handlers and any others on the class path, each class once. If there are no
   * others, the configured queues are left to the user's own dispatchers.
   */
  private static Part startDispatcher(Config config, DemoProvider provider, Path directory) {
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
    return new Assembly(config.with(Key.DISPATCHER_QUEUES, String.join(",", queues)))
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
      RuntimeException cause, Parts parts, @Nullable DemoProvider provider, EmbeddedStack stack) {
    try (stack;
        provider) {
      parts.close();
    } catch (IOException | RuntimeException e) {
      cause.addSuppressed(e);
    }
  }
}
