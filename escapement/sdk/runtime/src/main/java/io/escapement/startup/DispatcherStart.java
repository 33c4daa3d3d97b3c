package io.escapement.startup;

import io.escapement.api.Channel;
import io.escapement.api.TaskHandler;
import io.escapement.api.TaskInterceptor;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.dispatcher.Channels;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.dispatcher.DispatcherConfig;
import io.escapement.dispatcher.DispatcherException;
import io.escapement.dispatcher.DispatcherLauncher;
import io.escapement.dispatcher.DispatcherOptions;
import io.escapement.dispatcher.Handlers;
import io.escapement.dispatcher.discovery.Discovery;
import io.escapement.dispatcher.http.HttpChannel;
import io.escapement.dispatcher.limits.LaneLimits;
import io.escapement.dispatcher.limits.Outages;
import io.escapement.doctor.AffectedPart;
import io.escapement.doctor.Doctor;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.KafkaMode;
import io.escapement.kafka.KafkaUnavailableException;
import io.escapement.kafka.Topics;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.RecordCalls;
import io.escapement.ledger.wake.WakeUps;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.TypedHandler;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Declares, checks and starts, all on the one connection pool that the dispatcher then keeps. */
public final class DispatcherStart {

  /** Creates the topics of declared queues, and checks the ledger and Kafka. */
  private record Checks(Config config, DispatchLedger ledger, Collection<String> declaredQueues) {
    Checks without(Set<String> queues) {
      List<String> served = new ArrayList<>(config.names(Key.DISPATCHER_QUEUES));
      if (!served.removeAll(queues) || served.isEmpty()) {
        return this;
      }
      return new Checks(
          config.with(Key.DISPATCHER_QUEUES, String.join(",", served)),
          ledger,
          declaredQueues.stream().filter(served::contains).toList());
    }

    void all() {
      if (!declaredQueues.isEmpty()) {
        Topics.createDispatch(config, declaredQueues);
        requireTopics(config);
      }
      require(new Doctor(config).errors(AffectedPart.DISPATCHER, ledger));
    }

    /** What must pass before a queue's group is joined; null if it has passed at the start. */
    @Nullable BooleanSupplier pending(String queue, boolean passedAtStart) {
      if (!config.names(Key.DISPATCHER_QUEUES).contains(queue)) {
        return new OptionalTopic(config, queue);
      }
      return passedAtStart ? null : this::later;
    }

    /** Returns false while no broker answers. */
    private boolean later() {
      try {
        if (declaredQueues.isEmpty()) {
          requireTopics(config);
        }
        all();
        // A warning, like the message about the outage, so that a log has both messages or neither.
        LOG.warn("Kafka answers again; the dispatcher joins its group");
        return true;
      } catch (KafkaUnavailableException e) {
        if (Cluster.isOutage(e)) {
          return false;
        }
        throw e;
      }
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(DispatcherStart.class);

  /**
   * With {@code start.wait}, the longest time that the start waits for Kafka before it runs tasks.
   * It is less than the default sweep interval.
   */
  private static final int PROBE_SECONDS = 4;

  private DispatcherStart() {}

  /**
   * Starts as {@code DispatcherStarter} describes.
   *
   * @param publishes whether to add the queues of the Kafka channels that the login may claim
   * @param first gets the ledger before anything is declared in it
   */
  public static Dispatcher run(
      Config config,
      Collection<? extends TaskHandler> handlers,
      Collection<? extends Channel> channels,
      Collection<? extends DeclaredKind<?>> kinds,
      List<TaskInterceptor> interceptors,
      boolean publishes,
      WakeUps wakeUps,
      Consumer<DispatchLedger> first) {
    List<DeclaredKind<?>> declared = declaredKinds(handlers, kinds);
    Map<String, String> renamed = formerNames(declared, handlers);
    // Wrong settings are reported without a connection.
    valid(() -> settings(declared.isEmpty() ? config : ServedQueues.withPool(config)));
    Handlers ownHandlers = valid(() -> new Handlers(handlers));
    Channels allChannels = valid(() -> withHttpChannels(config, channels));
    DispatchLedger ledger = null;
    try {
      ledger = new DispatchLedger(config.ledger());
      boolean usesKafka = usesKafka(config, ledger.settings());
      boolean withKafka =
          usesKafka && (!Boolean.parseBoolean(config.text(Key.START_WAIT)) || kafkaAnswers(config));
      if (withKafka && declared.isEmpty()) {
        requireTopics(config);
      }
      first.accept(ledger);
      Config fitted = config;
      Collection<String> declaredQueues = List.of();
      Set<String> formerQueues = new HashSet<>();
      Supplier<Collection<String>> follower = List::of;
      List<RecordCalls.KafkaRoute> routes =
          publishes && usesKafka ? kafkaRoutes(ledger) : List.of();
      if (!declared.isEmpty() || !routes.isEmpty()) {
        ServedQueues queues = ServedQueues.declare(ledger, declared);
        routes.forEach(route -> queues.add(route.channel(), route.queue()));
        boolean others =
            !allChannels.names().isEmpty()
                || !handlers.stream().allMatch(TypedHandler.class::isInstance);
        fitted = queues.applyTo(config, others);
        QueueFollower following = queues.follower(ledger, config);
        follower = following;
        declaredQueues = queues.all();
        if (config.isDefault(Key.DISPATCHER_QUEUES)) {
          // Kafka may refuse the topic of a former queue, which another instance has chosen.
          formerQueues.addAll(declaredQueues);
          formerQueues.removeAll(following.current());
        }
      }
      Checks checks = new Checks(fitted, ledger, declaredQueues).without(formerQueues);
      if (withKafka) {
        checks.all();
      } else {
        require(new Doctor(fitted).ledgerErrors(AffectedPart.DISPATCHER, ledger));
      }
      return DispatcherLauncher.start(
          settings(fitted),
          ledger,
          ownHandlers,
          allChannels,
          new DispatcherOptions(interceptors, renamed, follower, usesKafka),
          wakeUps,
          queue -> checks.pending(queue, withKafka));
    } catch (RuntimeException | Error e) {
      allChannels.close();
      if (ledger != null) {
        ledger.close();
      }
      throw e;
    }
  }

  /** Whether the login may claim a Kafka channel. */
  public static boolean mayPublish(Config config) {
    try (DispatchLedger ledger = new DispatchLedger(config.ledger().withPoolSize(1))) {
      return !KafkaMode.isOff(config) && !kafkaRoutes(ledger).isEmpty();
    }
  }

  private static boolean usesKafka(Config config, LedgerSettings ledger) {
    KafkaMode.leftBehind(config, ledger).ifPresent(LOG::warn);
    return !KafkaMode.isOff(KafkaMode.resolve(config, ledger));
  }

  private static List<RecordCalls.KafkaRoute> kafkaRoutes(DispatchLedger ledger) {
    return ledger.settings().publishes() ? ledger.records().routes() : List.of();
  }

  private static List<DeclaredKind<?>> declaredKinds(
      Collection<? extends TaskHandler> handlers, Collection<? extends DeclaredKind<?>> kinds) {
    List<DeclaredKind<?>> all = new ArrayList<>(kinds);
    for (TaskHandler handler : handlers) {
      if (handler instanceof TypedHandler typed) {
        all.add(typed.declaredKind());
      }
    }
    Map<String, DeclaredKind<?>> byName = new TreeMap<>();
    for (DeclaredKind<?> kind : all) {
      DeclaredKind<?> other = byName.put(kind.name(), kind);
      if (other != null && other.type() != kind.type()) {
        throw new ConfigException(
            "%s and %s have the same @TaskKind, %s; give each its own"
                .formatted(other.type().getName(), kind.type().getName(), kind.name()));
      }
    }
    return List.copyOf(byName.values());
  }

  /** Maps the former names of kinds to their present ones. */
  private static Map<String, String> formerNames(
      List<DeclaredKind<?>> kinds, Collection<? extends TaskHandler> handlers) {
    Set<String> taken = new HashSet<>();
    kinds.forEach(kind -> taken.add(kind.name()));
    handlers.forEach(handler -> taken.add(handler.kind()));
    Map<String, String> renamed = new HashMap<>();
    for (DeclaredKind<?> kind : kinds) {
      for (String former : kind.formerNames()) {
        if (!taken.add(former)) {
          throw new ConfigException(
              "@TaskKind of %s: the former name %s also belongs to another kind; remove one of the two"
                  .formatted(kind.type().getName(), former));
        }
        renamed.put(former, kind.name());
      }
    }
    return renamed;
  }

  private static Channels withHttpChannels(Config config, Collection<? extends Channel> channels) {
    List<Channel> all = new ArrayList<>(channels);
    if (!config.text(Key.DISPATCHER_CHANNELS).isEmpty()) {
      all.addAll(HttpChannel.load(Path.of(config.text(Key.DISPATCHER_CHANNELS))));
    }
    return new Channels(all);
  }

  private static <T> T valid(Supplier<T> fromSettings) {
    try {
      return fromSettings.get();
    } catch (IllegalArgumentException | DispatcherException e) {
      throw new ConfigException(Objects.requireNonNullElse(e.getMessage(), e.toString()), e);
    }
  }

  private static void requireTopics(Config config) {
    Topics.require(
        config,
        valid(() -> settings(config)).queues().stream().map(config.topics()::dispatch).toList());
  }

  private static boolean kafkaAnswers(Config config) {
    boolean brief = config.time(Key.KAFKA_TIMEOUT).toSeconds() < PROBE_SECONDS;
    try {
      Cluster.connect(brief ? config : config.with(Key.KAFKA_TIMEOUT, PROBE_SECONDS + "s")).close();
      return true;
    } catch (KafkaUnavailableException e) {
      if (!Cluster.isOutage(e)) {
        throw e;
      }
      LOG.warn("tasks are run without Kafka for now, and may start late: {}", e.getMessage());
      return false;
    }
  }

  private static void require(String errors) {
    if (!errors.isEmpty()) {
      throw new DispatcherException(errors);
    }
  }

  private static DispatcherConfig settings(Config config) {
    return new DispatcherConfig(
        config.ledger(),
        config.kafkaClient(),
        config.topics(),
        config.names(Key.DISPATCHER_QUEUES),
        config.number(Key.DISPATCHER_CONCURRENCY),
        config.number(Key.DISPATCHER_THREADS),
        config.number(Key.DISPATCHER_KNOWN_LIMIT),
        config.time(Key.DISPATCHER_HORIZON),
        config.time(Key.DISPATCHER_SWEEP),
        config.number(Key.DISPATCHER_CLAIM_BATCH),
        config.number(Key.DISPATCHER_COMPLETION_BATCH),
        config.time(Key.DISPATCHER_DRAIN_LIMIT),
        config.text(Key.DISPATCHER_DISCOVERY).equals("poll")
            ? new Discovery.Poll(config.time(Key.DISPATCHER_POLL_INTERVAL))
            : new Discovery.Wheel(),
        new LaneLimits(
            config.limits(Key.DISPATCHER_KIND_LIMITS),
            config.limits(Key.DISPATCHER_CHANNEL_LIMITS)),
        new Outages(
            config.number(Key.DISPATCHER_OUTAGE_CALLS), config.time(Key.DISPATCHER_OUTAGE_PAUSE)));
  }
}
