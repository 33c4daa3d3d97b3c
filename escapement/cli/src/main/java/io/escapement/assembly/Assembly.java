package io.escapement.assembly;

import io.escapement.api.Channel;
import io.escapement.api.TaskHandler;
import io.escapement.client.ClientConfig;
import io.escapement.compat.JmxBean;
import io.escapement.compat.LegacyExtensions;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.console.Console;
import io.escapement.console.ConsoleConfig;
import io.escapement.console.ConsoleException;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.dispatcher.Extensions;
import io.escapement.doctor.AffectedPart;
import io.escapement.doctor.Doctor;
import io.escapement.doctor.IngestRules;
import io.escapement.doctor.KafkaAccess;
import io.escapement.ingest.IngestAssembly;
import io.escapement.ingest.IngestConfig;
import io.escapement.ingest.IngestException;
import io.escapement.ingest.LedgerIngest;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.KafkaMode;
import io.escapement.kafka.Topics;
import io.escapement.ledger.Kind;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.Migrator;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Role;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.wake.ProcessWakeUps;
import io.escapement.ledger.wake.WakeUps;
import io.escapement.relay.Relay;
import io.escapement.relay.RelayConfig;
import io.escapement.relay.RelayTuning;
import io.escapement.startup.DispatcherStart;
import io.escapement.views.Views;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.BindException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Creates the parts from the settings.
 *
 * <p>The methods that start a part first check its settings, topics and schema, and throw if they
 * are wrong. Once started, a part retries failures of the servers.
 */
public final class Assembly {

  private final Config config;
  private final TopicNames topics;
  private @Nullable WakeUps wakeUps;

  public Assembly(Config config) {
    this.config = config;
    this.topics = config.topics();
  }

  /** For parts in an application, which has the listener. */
  Assembly(Config config, WakeUps wakeUps) {
    this(config);
    this.wakeUps = wakeUps;
  }

  /** With another setting. Its parts and this assembly's wake each other directly. */
  public Assembly with(Key key, String value) {
    return new Assembly(config.with(key, value), wakeUps());
  }

  /** Shared by the parts, so that they wake each other directly. */
  private synchronized WakeUps wakeUps() {
    if (wakeUps == null) {
      wakeUps = new ProcessWakeUps(config.directLedger());
    }
    return wakeUps;
  }

  public Config config() {
    return config;
  }

  /** For programs that send requests. */
  public ClientConfig clientConfig() {
    KafkaMode.require(config, "the client");
    return ClientConfig.of(config.kafkaClient()).withPrefix(topics.prefix());
  }

  /** Updates the schema and stores the mode; returns the number of migrations. */
  public int migrate() {
    int applied = Migrator.run(config.directLedger(), config.text(Key.RELAY_SLOT)).applied();
    storeMode();
    return applied;
  }

  /** Stores {@code kafka.enabled} in the ledger if it is set; returns whether that is a change. */
  public boolean storeMode() {
    return KafkaMode.setting(config)
        .map(kafka -> Migrator.setKafka(config.directLedger(), kafka, config.text(Key.RELAY_SLOT)))
        .orElse(false);
  }

  /** Whether {@code migrate} leaves the ledger with Kafka. It reads as the ledger's owner. */
  public boolean migratesWithKafka() {
    return KafkaMode.setting(config)
        .orElseGet(() -> Migrator.settings(config.directLedger()).kafka());
  }

  /** Creates missing topics, also those of the queues of all kinds; none without Kafka. */
  public List<Topics.Present> createTopics(Collection<String> tenants) {
    return createTopics(tenants, false);
  }

  /** The same, and with {@code takeOver} also if the topics belong to another ledger. */
  public List<Topics.Present> createTopics(Collection<String> tenants, boolean takeOver) {
    if (!migratesWithKafka()) {
      if (takeOver || !tenants.isEmpty()) {
        throw new ConfigException(KafkaMode.refusal("a topic"));
      }
      return List.of();
    }
    LedgerSettings ledger = Migrator.settings(config.directLedger());
    if (!ledger.kafka()) {
      // Check first, so that a refusal leaves no topics behind.
      Migrator.requireKafkaPossible(config.directLedger());
    }
    Set<String> queues = new TreeSet<>(List.of(Kind.DEFAULT_QUEUE));
    Migrator.TopicNeeds needs = Migrator.topicNeeds(config.directLedger());
    queues.addAll(needs.queues());
    try (Cluster cluster = Cluster.connect(config)) {
      Topics creator = new Topics(cluster, config);
      creator.claim(ledger, takeOver);
      return creator.create(queues, tenants, needs.maxPayloadBytes());
    }
  }

  public Part startIngest() {
    Optional<String> fault = IngestRules.holdTopicsFault(config);
    if (fault.isPresent()) {
      throw new ConfigException(fault.get());
    }
    IngestConfig ingestConfig =
        validated(
            () ->
                IngestConfig.of(topics)
                    .withBatchRecords(config.number(Key.INGEST_BATCH))
                    .withHoldTopics(Set.copyOf(config.names(Key.INGEST_HOLD_TOPICS))));
    IngestLedger ledger = new IngestLedger(config.ledger());
    ledger.announceTo(wakeUps());
    Optional<CommandConsumer> opened = Optional.empty();
    try {
      LedgerSettings settings = ledger.settings();
      if (KafkaMode.isOff(KafkaMode.resolve(config, settings))) {
        return startLedgerIngest(ledger, KafkaMode.leftBehind(config, settings).stream().toList());
      }
      Topics.require(config, List.of(topics.requests()));
      requireHealthy(AffectedPart.INGEST, ledger);
      Optional<CommandConsumer> commands = openCommands();
      opened = commands;
      IngestAssembly ingest =
          new IngestAssembly(ledger, config.kafkaClient(), topics, ingestConfig);
      ingest.start();
      commands.ifPresent(one -> one.startBeside(ingest));
      JmxBean bean = JmxBean.ingest(ingestConfig.group(), ingest::health);
      return new Part(
          "ingest",
          ingest::report,
          ingest::failure,
          () -> {
            commands.ifPresent(CommandConsumer::close);
            ingest.close();
            bean.close();
            ledger.close();
          });
    } catch (RuntimeException e) {
      opened.ifPresent(CommandConsumer::close);
      ledger.close();
      throw e instanceof IngestException && Cluster.isOutage(e) ? kafkaAway(e) : e;
    }
  }

  /** The jobs of an ingest that waits for Kafka. It has no metrics, because its successor has. */
  Part startWaitingIngest() {
    IngestLedger ledger = new IngestLedger(config.ledger(), new SimpleMeterRegistry());
    ledger.announceTo(wakeUps());
    try {
      return startLedgerIngest(ledger, List.of(ProcessReport.KAFKA_AWAY));
    } catch (RuntimeException e) {
      ledger.close();
      throw e;
    }
  }

  private Part startLedgerIngest(IngestLedger ledger, List<String> warnings) {
    CommandFailure.throwIfAny(new Doctor(config).ledgerErrors(AffectedPart.INGEST, ledger));
    LedgerIngest ingest = new LedgerIngest(ledger, config.number(Key.INGEST_BATCH), warnings);
    ingest.start();
    return new Part(
        "ingest",
        ingest::report,
        Optional::empty,
        () -> {
          ingest.close();
          ledger.close();
        });
  }

  private Optional<CommandConsumer> openCommands() {
    return Boolean.parseBoolean(config.text(Key.INGEST_COMMANDS))
        ? Optional.of(
            new CommandConsumer(config.ledger().withPoolSize(1), config.kafkaClient(), topics))
        : Optional.empty();
  }

  public Part startRelay() {
    RelayConfig relayConfig =
        validated(
            () ->
                new RelayConfig(
                    config.directLedger(),
                    config.kafkaClient(),
                    topics,
                    config.text(Key.RELAY_SLOT),
                    RelayTuning.DEFAULT.withPollInterval(config.time(Key.RELAY_POLL_INTERVAL))));
    KafkaMode.require(config, "the relay");
    KafkaMode.require(KafkaMode.resolve(config, Role.RELAY), "the relay");
    Topics.require(
        config,
        List.of(
            topics.receipts(),
            topics.outcomes(),
            topics.budgets(),
            topics.deadLetters(),
            topics.relayPosition()));
    requireHealthy(AffectedPart.RELAY, Role.RELAY);
    Relay relay = new Relay(relayConfig);
    relay.start();
    JmxBean bean = JmxBean.relay(config.text(Key.RELAY_SLOT), relay::health);
    return new Part(
        "relay",
        relay::report,
        Optional::empty,
        () -> {
          relay.close();
          bean.close();
        });
  }

  /** Uses the handlers and channels on the class path. */
  public Part startDispatcher() {
    return startDispatcher(Extensions.load(TaskHandler.class), List.of());
  }

  /** Uses the channels and the deprecated handlers on the class path in addition to these. */
  public Part startDispatcher(
      Collection<? extends TaskHandler> handlers, Collection<? extends Channel> channels) {
    List<Channel> all = new ArrayList<>(channels);
    all.addAll(Extensions.load(Channel.class));
    all.addAll(LegacyExtensions.channels());
    List<TaskHandler> allHandlers = new ArrayList<>(handlers);
    allHandlers.addAll(LegacyExtensions.handlers());
    Dispatcher dispatcher =
        DispatcherStart.run(
            config, allHandlers, all, List.of(), List.of(), false, wakeUps(), ledger -> {});
    JmxBean bean = JmxBean.dispatcher(topics.prefix(), dispatcher::stats);
    return new Part(
        "dispatcher",
        dispatcher::report,
        Optional::empty,
        () -> {
          dispatcher.close();
          bean.close();
        });
  }

  /** Needs the ledger only. */
  public Console openConsole() {
    String operator = config.text(Key.CONSOLE_OPERATOR_USER);
    String passwords = config.text(Key.CONSOLE_PASSWORDS);
    LedgerConfig reader = config.ledger();
    ConsoleConfig console =
        new ConsoleConfig(
            reader,
            operator.isEmpty()
                ? null
                : LedgerConfig.of(
                    reader.url(), operator, config.text(Key.CONSOLE_OPERATOR_PASSWORD)),
            config.text(Key.CONSOLE_LISTEN),
            List.copyOf(config.names(Key.CONSOLE_NAMES)),
            passwords.isEmpty() ? null : Path.of(passwords),
            config.text(Key.CONSOLE_PROXY));
    try {
      return Console.open(console);
    } catch (ConsoleException e) {
      if (e.getCause() instanceof BindException
          && console.listen().equals(Key.CONSOLE_LISTEN.defaultValue())) {
        return Console.open(console.at("127.0.0.1:0"));
      }
      throw e;
    }
  }

  public Part startViews() {
    KafkaMode.require(config, "views");
    Topics.require(
        config,
        List.of(
            topics.receipts(),
            topics.outcomes(),
            topics.budgets(),
            topics.pressure(),
            topics.rates()));
    Topics.createForViews(config);
    CommandFailure.throwIfAny(KafkaAccess.checkAtStart(config, AffectedPart.VIEWS, List.of()));
    Views views = createViews();
    views.start();
    ViewsWatch watch = new ViewsWatch(config, views);
    return new Part(
        "views",
        watch::report,
        views::failure,
        () -> {
          watch.close();
          views.close();
        });
  }

  private Views createViews() {
    try {
      return new Views(
          config.kafkaClient(),
          topics,
          config.number(Key.VIEWS_STANDBYS),
          config.number(Key.TOPICS_REPLICATION));
    } catch (KafkaException | IllegalArgumentException e) {
      if (Cluster.isOutage(e)) {
        throw kafkaAway(e);
      }
      throw new CommandFailure(
          "kafka.*: Kafka Streams refuses a setting: %s; correct or remove it"
              .formatted(rootMessage(e)),
          e);
    }
  }

  /**
   * Kafka has just answered, so the message does not blame the settings, as the failure's own may.
   */
  private CommandFailure kafkaAway(RuntimeException failure) {
    return new CommandFailure(
        "no Kafka broker answered at %s any more (%s); check the brokers and the network"
            .formatted(config.text(Key.KAFKA_BOOTSTRAP_SERVERS), rootMessage(failure)),
        failure);
  }

  private static String rootMessage(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause == null
        ? Objects.requireNonNullElse(failure.getMessage(), failure.toString())
        : rootMessage(cause);
  }

  /** Reports settings that contradict each other as configuration errors. */
  private static <T> T validated(Supplier<T> settings) {
    try {
      return settings.get();
    } catch (IllegalArgumentException e) {
      throw new ConfigException(Objects.requireNonNullElse(e.getMessage(), e.toString()), e);
    }
  }

  private void requireHealthy(AffectedPart part, Role role) {
    try (Ledger ledger = new Ledger(config.ledger(), role)) {
      requireHealthy(part, ledger);
    }
  }

  private void requireHealthy(AffectedPart part, Ledger ledger) {
    CommandFailure.throwIfAny(new Doctor(config).errors(part, ledger));
  }
}
