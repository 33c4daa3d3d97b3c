package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * Reads receipts, the pressure and, when they are wanted, outcomes. One consumer, outside any
 * consumer group, so that each process sees all of them; only those for its own requests are
 * parsed.
 *
 * <p>Its thread survives every failure, and skips records that it can't decode. Requests that may
 * have lost an answer that way learn the cause at their deadline.
 */
final class AnswerReader implements AutoCloseable {

  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long PARTITIONS_CHECK_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** A receipt with a position as its key can arrive before Kafka has confirmed that position. */
  private static final int MAX_UNMATCHED = 1_000;

  /** A failure after which records were not read, and will not be. */
  private record Loss(String reason, long nanos) {}

  private final String receipts;
  private final String pressure;
  private final Pace pace;
  private final Consumer<byte[], byte[]> consumer;
  private final AnswerTopics topics;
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
  private volatile @Nullable Loss loss;

  /** The open requests whose receipts can have any key. */
  private final AtomicInteger unidentified = new AtomicInteger();

  /** The latest such receipts, by the position of their request. */
  private final Map<String, byte[]> unmatched =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, byte[]> eldest) {
          return size() > MAX_UNMATCHED;
        }
      };

  AnswerReader(Map<String, String> kafka, String prefix, Pace pace) {
    this(
        consumer(kafka),
        String.valueOf(kafka.get(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG)),
        prefix,
        pace);
  }

  AnswerReader(Consumer<byte[], byte[]> consumer, String brokers, String prefix, Pace pace) {
    this.consumer = consumer;
    this.brokers = brokers;
    this.receipts = prefix + ".receipts";
    this.pressure = prefix + ".pressure";
    this.topics = new AnswerTopics(consumer, receipts, prefix + ".outcomes", pressure);
    this.pace = pace;
    thread = Thread.ofPlatform().daemon().name("escapement-client-answers").unstarted(this::run);
    thread.start();
  }

  private static Consumer<byte[], byte[]> consumer(Map<String, String> kafka) {
    Map<String, Object> properties = new HashMap<>(kafka);
    properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "latest");
    properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    properties.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) ANSWER_LIMIT.toMillis());
    return new KafkaConsumer<>(
        properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /** The key of a receipt whose request has no usable identity. */
  static String position(String topic, long partition, long offset) {
    return topic + "-" + partition + "-" + offset;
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
      topics.connect();
    } catch (TimeoutException e) {
      throw new KafkaException(
          "no Kafka broker answered at "
              + brokers
              + " within "
              + ANSWER_LIMIT.toSeconds()
              + " s; check the brokers, the address and security.protocol",
          e);
    }
    connected = true;
    firstAttempt.complete(Optional.empty());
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

  /** Until this request has its answer, all receipts are parsed to find it by its position. */
  void expectAnyKey(Pending request) {
    unidentified.incrementAndGet();
    var _ = request.answer.thenRun(unidentified::decrementAndGet);
  }

  /**
   * Registers a request that Kafka has stored. If ingest can't use its identity, the record's
   * position is the key of its receipt.
   */
  void expectAt(String position, Pending request) {
    byte[] early;
    synchronized (unmatched) {
      expect(position, request);
      early = unmatched.remove(position);
    }
    if (early != null && Json.tryParse(early) instanceof Map<?, ?> json) {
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
      return topics.outcomesDenial() == null;
    } catch (java.util.concurrent.TimeoutException | ExecutionException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Why answers can't be read, or were lost since this request was submitted; otherwise null. */
  @Nullable String trouble(Pending request) {
    String denial = topics.outcomesDenial();
    if (denial != null && request.awaitsOutcome()) {
      return denial;
    }
    Loss last = loss;
    return last != null && last.nanos() - request.submittedNanos >= 0 ? last.reason() : trouble;
  }

  private void run() {
    long nextCheck = System.nanoTime() + PARTITIONS_CHECK_NANOS;
    Throwable previous = null;
    while (!closed) {
      try {
        if (!connected) {
          connect();
        }
        if (outcomesWanted && !outcomesAreRead.isDone()) {
          topics.addOutcomes();
          outcomesAreRead.complete(null);
        }
        if (System.nanoTime() - nextCheck > 0) {
          nextCheck = System.nanoTime() + PARTITIONS_CHECK_NANOS;
          topics.refresh();
        }
        topics.poll(POLL).forEach(this::read);
        trouble = null;
        previous = null;
      } catch (WakeupException e) {
        // closed
      } catch (RuntimeException | Error e) {
        // After an Error in a batch, the consumer's next failure has the partition but no cause.
        Throwable cause = previous instanceof Error && e.getCause() == null ? previous : e;
        previous = e;
        if (!skipUndecodable(e, cause)) {
          failed(e);
        }
      }
    }
    consumer.close();
  }

  private void failed(Throwable failure) {
    if (failure instanceof RuntimeException e) {
      trouble = ClientFailures.connecting(e, connected);
      firstAttempt.complete(Optional.of(e));
    } else {
      String reason = ClientFailures.reading(failure);
      trouble = reason;
      loss = new Loss(reason, System.nanoTime());
      firstAttempt.complete(Optional.of(new KafkaException(reason, failure)));
    }
    LockSupport.parkNanos(RETRY_NANOS);
  }

  /**
   * A batch that can't be decoded stops all partitions until the consumer seeks past it. Its length
   * is not known, so reading goes on at the end of its partition.
   *
   * @return false if this is another failure, or nothing was skipped
   */
  private boolean skipUndecodable(Throwable failure, Throwable cause) {
    // Only the message has the partition.
    String message = String.valueOf(failure.getMessage());
    try {
      for (TopicPartition partition : consumer.assignment()) {
        if (message.contains("next record from " + partition + ".")) {
          consumer.endOffsets(List.of(partition)).forEach(consumer::seek);
          if (!partition.topic().equals(pressure)) {
            loss = new Loss(partition + ": " + ClientFailures.reading(cause), System.nanoTime());
          }
          return true;
        }
      }
      return false;
    } catch (RuntimeException | Error e) {
      // The batch fails again with the next poll.
      return false;
    }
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
    boolean isReceipt = record.topic().equals(receipts);
    deliver(key, record.value(), isReceipt);
    if (isReceipt
        && unidentified.get() > 0
        && !isPosition(key)
        && Json.tryParse(record.value()) instanceof Map<?, ?> json
        && json.get("topic") instanceof String topic
        && json.get("partition") instanceof Long partition
        && json.get("offset") instanceof Long offset) {
      deliver(position(topic, partition, offset), record.value(), true);
    }
  }

  private static boolean isPosition(String key) {
    return key.indexOf('|') < 0;
  }

  private void deliver(String key, byte[] value, boolean isReceipt) {
    List<Pending> requests;
    synchronized (unmatched) {
      requests = pending.get(key);
      if (requests == null && isReceipt && isPosition(key)) {
        unmatched.put(key, value);
      }
    }
    if (requests != null && Json.tryParse(value) instanceof Map<?, ?> json) {
      for (Pending request : requests) {
        if (isReceipt) {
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
