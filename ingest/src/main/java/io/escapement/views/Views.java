package io.escapement.views;

import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TopicNames;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.ThreadMetadata;
import org.apache.kafka.streams.errors.MissingSourceTopicException;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process of the Kafka Streams application that publishes {@code pressure} and {@code rates}. Any
 * number of them share the partitions. State is in memory and in changelog topics, nothing on disk.
 */
public final class Views implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Views.class);
  private static final long RETRY_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(10);

  private final KafkaStreams streams;
  private final ViewsHealth health = new ViewsHealth(System.nanoTime());

  /**
   * Creates the application.
   *
   * @param kafka settings of its clients
   * @param standbys how many other processes keep a copy of each state, to take over at once
   * @param replication number of replicas of internal topics that are missing; -1: the broker's
   *     default
   */
  public Views(Map<String, String> kafka, TopicNames topics, int standbys, int replication) {
    Properties properties = new Properties();
    // A process that is killed is replaced after this time.
    properties.put(StreamsConfig.consumerPrefix(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG), 10_000);
    properties.put(
        StreamsConfig.consumerPrefix(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG), 2_000);
    properties.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 200);
    // Commits happen between polls. Shorter polls would only wake an idle process.
    properties.put(StreamsConfig.POLL_MS_CONFIG, 200);
    // Many records at once: otherwise the broker answers for each one that arrives.
    properties.put(StreamsConfig.consumerPrefix(ConsumerConfig.FETCH_MIN_BYTES_CONFIG), 1 << 20);
    properties.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 32L << 20);
    // As in the relay. With the producer's prefix, these would override the user's settings.
    properties.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
    properties.put(ProducerConfig.COMPRESSION_GZIP_LEVEL_CONFIG, 1);
    properties.putAll(kafka);
    // The other parts support this protocol, but Kafka Streams refuses it.
    if ("consumer".equalsIgnoreCase(kafka.get(StreamsConfig.GROUP_PROTOCOL_CONFIG))) {
      properties.remove(StreamsConfig.GROUP_PROTOCOL_CONFIG);
      properties.remove(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG);
    }
    properties.put(StreamsConfig.APPLICATION_ID_CONFIG, applicationId(topics));
    properties.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    properties.put(StreamsConfig.REPLICATION_FACTOR_CONFIG, replication);
    properties.put(StreamsConfig.NUM_STANDBY_REPLICAS_CONFIG, standbys);
    properties.put(StreamsConfig.DSL_STORE_SUPPLIERS_CLASS_CONFIG, InMemoryDslStoreSuppliers.class);
    // Nothing is written to this directory, but Kafka Streams cleans it, and the default is shared
    // by all processes of a host.
    Path state = Path.of(System.getProperty("java.io.tmpdir"), "views-" + UUID.randomUUID());
    properties.put(StreamsConfig.STATE_DIR_CONFIG, state.toString());
    streams = new KafkaStreams(ViewsTopology.build(topics), properties, new ViewsClients());
    streams.setUncaughtExceptionHandler(this::failed);
  }

  /** Also the consumer group, and the beginning of internal topics and transactional ids. */
  public static String applicationId(TopicNames topics) {
    return topics.prefix() + "-views";
  }

  public void start() {
    streams.start();
  }

  /** Call it every few seconds. It does not notice that Kafka is away. */
  public ProcessReport report() {
    // The application stays RUNNING while a failed thread is replaced.
    Set<ThreadMetadata> threads = streams.metadataForLocalThreads();
    boolean running =
        streams.state() == KafkaStreams.State.RUNNING
            && !threads.isEmpty()
            && threads.stream().allMatch(thread -> thread.threadState().equals("RUNNING"));
    return health.report(running, System.nanoTime());
  }

  /** Why the application has ended; empty while it works or retries. */
  public Optional<String> failure() {
    return streams.state() == KafkaStreams.State.ERROR
        ? Optional.of(health.lastFailure())
        : Optional.empty();
  }

  private StreamThreadExceptionResponse failed(Throwable e) {
    health.failed(e, System.nanoTime());
    if (e instanceof MissingSourceTopicException) {
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    }
    LOG.warn("views failed and start again: {}", health.lastFailure());
    LockSupport.parkNanos(RETRY_PAUSE_NANOS);
    return StreamThreadExceptionResponse.REPLACE_THREAD;
  }

  @Override
  public void close() {
    streams.close(
        CloseOptions.timeout(STOP_LIMIT)
            .withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
  }
}
