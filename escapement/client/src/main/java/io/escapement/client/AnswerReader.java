package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * Reads receipts, the pressure and, when they are wanted, outcomes. One consumer, outside any
 * consumer group, so that each process sees all of them; only those for its own requests are
 * parsed.
 */
final class AnswerReader implements AutoCloseable {

  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long PARTITIONS_CHECK_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Budgets in use are reported every ten seconds. */
  private static final Duration PRESSURE_LOOK_BACK = Duration.ofSeconds(15);

  /** How many receipts of unreadable requests are kept for those that Kafka has not confirmed. */
  private static final int STRAYS = 1_000;

  private final String receipts;
  private final String outcomes;
  private final String pressure;
  private final Pace pace;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Thread thread;
  private final Map<String, List<Pending>> pending = new ConcurrentHashMap<>();
  private final String brokers;
  private volatile boolean connected;
  private final CompletableFuture<Optional<RuntimeException>> firstAttempt =
      new CompletableFuture<>();
  private final CompletableFuture<Void> outcomesAreRead = new CompletableFuture<>();
  private volatile boolean outcomesWanted;
  private volatile boolean closed;
  private volatile @Nullable String trouble;

  /** By key: the record's position. */
  private final Map<String, byte[]> strays =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, byte[]> eldest) {
          return size() > STRAYS;
        }
      };

  AnswerReader(Map<String, String> kafka, String prefix, Pace pace) {
    this.receipts = prefix + ".receipts";
    this.outcomes = prefix + ".outcomes";
    this.pressure = prefix + ".pressure";
    this.pace = pace;
    Map<String, Object> properties = new HashMap<>(kafka);
    properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "latest");
    properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    properties.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) ANSWER_LIMIT.toMillis());
    consumer =
        new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    brokers = String.valueOf(kafka.get(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG));
    thread = Thread.ofPlatform().daemon().name("escapement-client-answers").unstarted(this::run);
    thread.start();
  }

  /** Whether no receipt of a request that is sent from now on can be missed. */
  boolean isConnected() {
    return connected;
  }

  /** Waits for the first attempt to connect, and throws if it failed. */
  void requireConnected() {
    RuntimeException failure = firstAttempt.join().orElse(null);
    if (failure != null) {
      throw failure;
    }
  }

  private void connect() {
    try {
      if (!add(receipts, consumer::endOffsets)) {
        throw new IllegalStateException(
            "Kafka has no topic " + receipts + "; run escapement migrate, or correct the prefix");
      }
      add(pressure, this::recent);
    } catch (TimeoutException e) {
      throw new KafkaException(
          "no Kafka broker answered at "
              + brokers
              + " within "
              + ANSWER_LIMIT.toSeconds()
              + " s; start one, or correct the address",
          e);
    }
    connected = true;
    firstAttempt.complete(Optional.empty());
  }

  private interface Start {
    Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions);
  }

  /**
   * Also reads the partitions of this topic that are not read yet; returns false if it is missing.
   */
  private boolean add(String topic, Start start) {
    List<PartitionInfo> found = consumer.partitionsFor(topic);
    Set<TopicPartition> all = new HashSet<>(consumer.assignment());
    List<TopicPartition> more = new ArrayList<>();
    for (PartitionInfo one : found == null ? List.<PartitionInfo>of() : found) {
      TopicPartition partition = new TopicPartition(topic, one.partition());
      if (all.add(partition)) {
        more.add(partition);
      }
    }
    if (!more.isEmpty()) {
      Map<TopicPartition, Long> offsets = start.offsets(more);
      consumer.assign(all);
      offsets.forEach(consumer::seek);
    }
    return found != null && !found.isEmpty();
  }

  private Map<TopicPartition, Long> recent(Collection<TopicPartition> partitions) {
    long since = System.currentTimeMillis() - PRESSURE_LOOK_BACK.toMillis();
    Map<TopicPartition, Long> times = new HashMap<>();
    partitions.forEach(partition -> times.put(partition, since));
    Map<TopicPartition, Long> offsets = consumer.endOffsets(partitions);
    Map<TopicPartition, OffsetAndTimestamp> found = consumer.offsetsForTimes(times);
    for (TopicPartition partition : partitions) {
      OffsetAndTimestamp at = found.get(partition);
      if (at != null) {
        offsets.put(partition, at.offset());
      }
    }
    return offsets;
  }

  /** Registers a request before it is sent. */
  void expect(String key, Pending request) {
    pending.compute(
        key,
        (same, others) -> {
          List<Pending> all = others == null ? new CopyOnWriteArrayList<>() : others;
          all.add(request);
          return all;
        });
  }

  /**
   * Registers a request that Kafka has stored. If ingest can't use its identity, the record's
   * position is the key of its receipt.
   */
  void expectAt(String position, Pending request) {
    byte[] stray;
    synchronized (strays) {
      expect(position, request);
      stray = strays.remove(position);
    }
    if (stray != null && Json.tryParse(stray) instanceof Map<?, ?> json) {
      request.receipt(json);
    }
  }

  void forget(String key, Pending request) {
    pending.computeIfPresent(
        key,
        (same, all) -> {
          all.remove(request);
          return all.isEmpty() ? null : all;
        });
  }

  /** Returns true when no outcome of a request that is sent from now on can be missed. */
  boolean awaitOutcomes(Duration atMost) {
    outcomesWanted = true;
    try {
      outcomesAreRead.get(atMost.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (java.util.concurrent.TimeoutException | ExecutionException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Why receipts can't be read at the moment; null if they can. */
  @Nullable String trouble() {
    return trouble;
  }

  private void run() {
    long nextCheck = System.nanoTime() + PARTITIONS_CHECK_NANOS;
    while (!closed) {
      try {
        if (!connected) {
          connect();
        }
        if (outcomesWanted && !outcomesAreRead.isDone()) {
          add(outcomes, consumer::endOffsets);
          outcomesAreRead.complete(null);
        }
        if (System.nanoTime() - nextCheck > 0) {
          nextCheck = System.nanoTime() + PARTITIONS_CHECK_NANOS;
          add(receipts, consumer::beginningOffsets);
          add(pressure, consumer::endOffsets);
          if (outcomesAreRead.isDone()) {
            add(outcomes, consumer::beginningOffsets);
          }
        }
        consumer.poll(POLL).forEach(this::read);
        trouble = null;
      } catch (WakeupException e) {
        // closed
      } catch (RuntimeException e) {
        trouble = connected ? e.toString() : e.getMessage();
        firstAttempt.complete(Optional.of(e));
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
    consumer.close();
  }

  private void read(ConsumerRecord<byte[], byte[]> record) {
    if (record.key() == null || record.value() == null) {
      return;
    }
    String key = new String(record.key(), UTF_8);
    if (record.topic().equals(pressure)) {
      boolean old = record.timestamp() < System.currentTimeMillis() - Pace.VALID.toMillis();
      if (!old && Json.tryParse(record.value()) instanceof Map<?, ?> json) {
        PressureReport report = PressureReport.read(json);
        if (report != null) {
          pace.report(key, report);
        }
      }
      return;
    }
    List<Pending> requests;
    synchronized (strays) {
      requests = pending.get(key);
      if (requests == null && record.topic().equals(receipts) && key.indexOf('|') < 0) {
        strays.put(key, record.value());
      }
    }
    if (requests != null && Json.tryParse(record.value()) instanceof Map<?, ?> json) {
      for (Pending request : requests) {
        if (record.topic().equals(receipts)) {
          request.receipt(json);
        } else {
          request.outcome(json);
        }
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    consumer.wakeup();
    try {
      thread.join(Duration.ofSeconds(5));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
