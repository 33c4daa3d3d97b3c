package io.escapement.ingest;

import io.escapement.errors.KafkaErrors;
import io.escapement.ingest.decide.CommandDecider;
import io.escapement.ingest.decide.Decider;
import io.escapement.ingest.decide.IngestStats;
import io.escapement.ingest.decide.RequestTopicDecider;
import io.escapement.ingest.partition.TopicLookup;
import io.escapement.ingest.partition.TopicWatch;
import io.escapement.ingest.read.PollBudget;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.metrics.Meters;
import io.escapement.ledger.operations.OperatorLedger;
import io.micrometer.core.instrument.binder.kafka.KafkaClientMetrics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A consumer of requests or commands. It has one Kafka consumer and two threads, and uses one
 * connection of the ledger's pool while a batch is decided. With requests, further threads run the
 * {@link LedgerJobs}, release deferred tasks and read ahead.
 *
 * <p>Start and close it once; {@link #health} can be called from any thread. A wrong configuration
 * is an {@link IngestException} from the constructor. Later failures are retried and reported by
 * {@link #health}.
 */
public final class IngestAssembly implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(IngestAssembly.class);

  /** Longer than a batch can wait for locks in the ledger. */
  private static final Duration CLOSE_LIMIT = Duration.ofMinutes(1);

  private final String name;
  private final Admin admin;
  private final IngestLoop loop;
  private final Meters meters;
  private final Loops loops;

  /** Null for commands. */
  private final @Nullable LedgerJobs jobs;

  private @Nullable Loop consuming;
  private volatile @Nullable IngestAssembly other;

  /**
   * Creates a consumer, after checking that Kafka has what it needs.
   *
   * @param ledger an {@link IngestLedger} to consume requests, or an {@link OperatorLedger} to
   *     consume commands; the caller closes it. Commands are not authenticated: Kafka's ACLs must
   *     allow only operators to write to their topic.
   * @param kafka client properties. Settings that exactly-once decisions depend on are overridden.
   * @param topics topics of tenants may be created later
   * @throws IngestException with one line that names the setting and the fix
   */
  public IngestAssembly(
      Ledger ledger, Map<String, ?> kafka, TopicNames topics, IngestConfig config) {
    this(ledger, kafka, topics, config, UnaryOperator.identity(), System::nanoTime);
  }

  /** With a wrapper for the Kafka consumer, and another monotonic clock. */
  IngestAssembly(
      Ledger ledger,
      Map<String, ?> kafka,
      TopicNames topics,
      IngestConfig config,
      UnaryOperator<Consumer<byte[], byte[]>> wrapper,
      LongSupplier nanoClock) {
    boolean commands = ledger instanceof OperatorLedger;
    this.name = commands ? "commands" : "ingest";
    this.loops = new Loops(nanoClock);
    this.meters = new Meters(ledger.meterRegistry());
    String topic = commands ? topics.commands() : topics.requests();
    // Each tenant may have a requests topic of its own.
    Pattern pattern =
        Pattern.compile(Pattern.quote(topic) + (commands ? "" : "(\\.[A-Za-z0-9._-]+)?"));
    LOG.info("{} of {}: {}", name, topic, config);
    this.admin = connect(kafka);
    try {
      requireBroker(admin, kafka, config.kafkaTimeout());
      TopicLookup lookup = new TopicLookup(admin, config.kafkaTimeout());
      requireTopic(lookup, topic, commands ? ", or set ingest.commands=false" : "");
      PollBudget budget = new PollBudget(topics);
      TopicWatch watch = new TopicWatch(lookup, budget);
      Consumer<byte[], byte[]> consumer =
          wrapper.apply(consumer(ConsumerSettings.ofGroupMember(kafka, config), watch, budget));
      String label = commands ? "commands" : "requests";
      IngestStats stats = new IngestStats(meters, label);
      Decider decider =
          switch (ledger) {
            case OperatorLedger operator -> CommandDecider.ofOperators(operator::command, stats);
            case IngestLedger ingest -> new RequestTopicDecider(ingest, topics, stats);
            default -> throw new IllegalArgumentException("no ledger for ingest: " + ledger);
          };
      this.loop =
          new IngestLoop(
              consumer,
              pattern,
              topic,
              commands ? List.of() : List.of(topics.later(), topics.delayed()),
              watch,
              lookup,
              budget,
              ledger,
              decider,
              config,
              stats,
              nanoClock);
      if (ledger instanceof IngestLedger ingest) {
        jobs = new LedgerJobs(ingest, config.batchRecords(), stats, loops, nanoClock);
        jobs.addCatchUp("deferred", new DeferredTasks(ingest.catchUp(), lookup, nanoClock));
        jobs.addCatchUp(
            "record-sources", new RecordSources(ingest.catchUp(), topics, lookup, nanoClock));
        Map<String, Object> ahead = ConsumerSettings.ofReadAhead(kafka, config);
        jobs.addCatchUp(
            "read-ahead",
            new ReadAhead(
                ingest,
                topics,
                one ->
                    (topics.hasDelayedRecords(one.topic())
                            ? one.held()
                            : config.holdTopics().contains(one.topic()))
                        && loop.monitor().owns(one.key()),
                own -> consumer(ahead, new TopicWatch(lookup, own), own)));
      } else {
        jobs = null;
      }
      meters.bind(() -> new KafkaClientMetrics(consumer), KafkaClientMetrics::close);
      register(label);
    } catch (RuntimeException e) {
      admin.close(Duration.ZERO);
      throw e;
    }
  }

  private void register(String topic) {
    meters.gauge(
        "ingest.unread.records",
        "Consumer lag in records",
        () -> health().unreadRecords(),
        "topic",
        topic);
    partitions(topic, "owned", () -> health().partitions());
    partitions(topic, "unread", () -> health().waitingPartitions());
    partitions(topic, "held", () -> health().heldPartitions().size());
    partitions(topic, "stopped", () -> health().stoppedPartitions().size());
  }

  private void partitions(String topic, String state, Supplier<Number> count) {
    meters.gauge(
        "ingest.partitions", "Partitions of this process", count, "topic", topic, "state", state);
  }

  /** Includes the troubles and the failure of the consumer of commands in those of this one. */
  public void reportAlso(IngestAssembly commands) {
    other = commands;
  }

  public void start() {
    consuming = loops.start("escapement-" + name, loop);
    if (jobs != null) {
      jobs.start(this::report);
    }
  }

  /** For a caller that runs the loop on its own thread instead of calling {@link #start}. */
  IngestLoop loop() {
    return loop;
  }

  public IngestHealth health() {
    return loop.monitor().health();
  }

  /** The status of this process, for the ledger and for monitoring. */
  public ProcessReport report() {
    List<String> troubles = new ArrayList<>(loops.troubles());
    IngestAssembly commands = other;
    if (commands != null) {
      commands.report().troubles().forEach(trouble -> troubles.add("commands: " + trouble));
    }
    return loop.monitor().report(jobs != null && jobs.cantDecideEnqueued(), troubles);
  }

  /** Why a consumer has ended unexpectedly; empty while it works or retries. */
  public Optional<String> failure() {
    IngestHealth health = health();
    return health.state() == IngestHealth.State.FAILED
        ? Optional.of(health.lastError())
        : Optional.ofNullable(other).flatMap(IngestAssembly::failure).map("commands: "::concat);
  }

  /** Waits for open batches and leaves the consumer group. */
  @Override
  public void close() {
    meters.close();
    if (jobs != null) {
      jobs.stop();
    }
    if (consuming == null) {
      loop.finish();
    } else {
      consuming.close(CLOSE_LIMIT);
    }
    if (jobs != null) {
      jobs.close();
    }
    admin.close(Duration.ZERO);
  }

  private static Admin connect(Map<String, ?> kafka) {
    Map<String, Object> properties = new HashMap<>(kafka);
    properties.keySet().retainAll(AdminClientConfig.configNames());
    try {
      return Admin.create(properties);
    } catch (KafkaException e) {
      throw wrongSetting(e);
    }
  }

  private static void requireBroker(Admin admin, Map<String, ?> kafka, Duration limit) {
    try {
      admin.describeCluster().clusterId().get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IngestException(
          "kafka.bootstrap-servers is '%s'; no broker answered within %d ms: start Kafka there or correct the setting (%s)"
              .formatted(
                  kafka.get(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG),
                  limit.toMillis(),
                  rootMessage(e)),
          e);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }

  private static void requireTopic(TopicLookup lookup, String topic, String otherCure) {
    boolean exists;
    try {
      exists = !lookup.keys(Set.of(new TopicPartition(topic, 0))).isEmpty();
    } catch (KafkaException e) {
      throw new IngestException(
          "topics.prefix: the topic '%s' can't be described: %s; correct the prefix, or allow this user to describe the topic%s"
              .formatted(topic, rootMessage(e), otherCure),
          e);
    }
    if (!exists) {
      throw new IngestException(
          "topics.prefix: the topic '%s' does not exist; create it with 'escapement migrate', or correct the prefix%s"
              .formatted(topic, otherCure),
          null);
    }
  }

  private static KafkaConsumer<byte[], byte[]> consumer(
      Map<String, Object> properties, TopicWatch watch, PollBudget budget) {
    try {
      return new KafkaConsumer<>(properties, watch, budget);
    } catch (KafkaException e) {
      throw wrongSetting(e);
    }
  }

  private static IngestException wrongSetting(KafkaException failure) {
    return new IngestException(
        "kafka: " + rootMessage(failure) + "; correct the client setting", failure);
  }

  private static String rootMessage(Throwable failure) {
    Throwable root = KafkaErrors.root(failure);
    String message = root.getMessage();
    return message == null ? root.toString() : message;
  }
}
