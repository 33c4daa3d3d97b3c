package io.escapement.views;

import io.escapement.ledger.Texts;
import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.MissingSourceTopicException;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers;
import org.jspecify.annotations.Nullable;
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
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();

  /**
   * Creates the application.
   *
   * @param kafka settings of its clients
   * @param standbys how many other processes keep a copy of each state, to take over at once
   * @param replication number of replicas of the internal topics
   */
  public Views(Map<String, String> kafka, TopicNames topics, int standbys, int replication) {
    Properties properties = new Properties();
    // A process that is killed is replaced after this time.
    properties.put(StreamsConfig.consumerPrefix(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG), 10_000);
    properties.put(
        StreamsConfig.consumerPrefix(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG), 2_000);
    properties.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 200);
    // Many records at once: otherwise the broker answers for each one that arrives.
    properties.put(StreamsConfig.consumerPrefix(ConsumerConfig.FETCH_MIN_BYTES_CONFIG), 1 << 20);
    properties.put(StreamsConfig.consumerPrefix(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG), 100);
    properties.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 32L << 20);
    // As in the relay. With the producer's prefix, these would override the user's settings.
    properties.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
    properties.put(ProducerConfig.COMPRESSION_GZIP_LEVEL_CONFIG, 1);
    properties.putAll(kafka);
    properties.put(StreamsConfig.APPLICATION_ID_CONFIG, applicationId(topics));
    properties.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    properties.put(StreamsConfig.REPLICATION_FACTOR_CONFIG, replication);
    properties.put(StreamsConfig.NUM_STANDBY_REPLICAS_CONFIG, standbys);
    properties.put(StreamsConfig.DSL_STORE_SUPPLIERS_CLASS_CONFIG, InMemoryDslStoreSuppliers.class);
    streams = new KafkaStreams(ViewsTopology.build(topics), properties);
    streams.setUncaughtExceptionHandler(this::failed);
  }

  /** Also the consumer group, and the beginning of internal topics and transactional ids. */
  public static String applicationId(TopicNames topics) {
    return topics.prefix() + "-views";
  }

  public void start() {
    streams.start();
  }

  public boolean isRunning() {
    return streams.state() == KafkaStreams.State.RUNNING;
  }

  /** Why the application has ended; empty while it works or retries. */
  public Optional<String> failure() {
    return streams.state() == KafkaStreams.State.ERROR
        ? Optional.of(String.valueOf(failure.get()))
        : Optional.empty();
  }

  private StreamThreadExceptionResponse failed(Throwable e) {
    failure.set(Texts.oneLine(e));
    if (e instanceof MissingSourceTopicException) {
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    }
    LOG.warn("views failed and start again: {}", failure.get());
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
