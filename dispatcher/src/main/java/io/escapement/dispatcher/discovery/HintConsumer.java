package io.escapement.dispatcher.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Limits;
import io.escapement.ledger.Texts;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.metrics.Meters;
import io.escapement.ledger.operations.ProgressWatch;
import io.micrometer.core.instrument.binder.kafka.KafkaClientMetrics;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes one queue's dispatch topic. The assigned partitions determine which slots this process
 * owns; the records are hints.
 *
 * <p>On assignment the consumer seeks to the end, and then the slots are loaded from the ledger.
 * Tasks committed before the load are in it, and hints of later ones follow. So offsets are never
 * committed.
 *
 * <p>While Kafka is unreachable the slots stay, and the sweep finds new tasks. While the database
 * is unreachable the process leaves the group, so that others get its slots. {@link #wakeUp} is for
 * any thread, the rest for one.
 */
final class HintConsumer implements Loop.Body {

  private static final Logger LOG = LoggerFactory.getLogger(HintConsumer.class);
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  /** The group may be busy with a member that was killed. */
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  /** How long a rebalance waits until the timers of revoked slots are cancelled. */
  private static final Duration REVOKE_LIMIT = Duration.ofSeconds(2);

  /**
   * After this time without a response, the brokers are probed. Silence alone proves no outage,
   * because a member that waits for a rebalance gets no responses either.
   */
  private static final Duration SILENCE = Duration.ofSeconds(10);

  private static final Duration PROBE_LIMIT = Duration.ofSeconds(5);

  private static final Duration CHECK_PAUSE = Duration.ofSeconds(1);
  private static final byte[] RELOAD = "io.escapement.dispatch.reload".getBytes(UTF_8);

  private final String topic;
  private final DispatchLedger ledger;
  private final Map<String, Object> properties;
  private final DriverMailbox driver;
  private final JsonFactory json = new JsonFactory();
  private volatile @Nullable KafkaConsumer<byte[], byte[]> consumer;
  private final ProgressWatch responses;
  private Meters meters;
  private volatile boolean kafkaAway;
  private volatile @Nullable BooleanSupplier check;

  /**
   * Creates the body of a loop.
   *
   * @param check must pass before the group is joined; returns false while no broker answers
   */
  HintConsumer(
      String topic,
      String group,
      Map<String, String> kafka,
      DispatchLedger ledger,
      DriverMailbox driver,
      @Nullable BooleanSupplier check,
      LongSupplier nanoClock) {
    this.check = check;
    this.kafkaAway = check != null;
    this.responses = new ProgressWatch(SILENCE, nanoClock);
    this.topic = topic;
    this.ledger = ledger;
    this.meters = new Meters(ledger.meterRegistry());
    this.driver = driver;
    this.properties = new HashMap<>(kafka);
    properties.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
    properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "latest");
    properties.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, "5000");
    properties.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "500");
    // Slots of added partitions stay unassigned for up to this long.
    properties.putIfAbsent(ConsumerConfig.METADATA_MAX_AGE_CONFIG, "30000");
    // The newer protocol leaves the following to the broker and refuses them.
    if (!"consumer".equalsIgnoreCase(kafka.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG))) {
      properties.put(
          ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
          List.of(CooperativeStickyAssignor.class.getName()));
      // A killed dispatcher's slots stay unassigned for this long.
      properties.putIfAbsent(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, "10000");
      properties.putIfAbsent(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, "3000");
    }
  }

  @Override
  public Duration runOnce() {
    BooleanSupplier pending = check;
    if (pending != null) {
      boolean away = false;
      try {
        away = !pending.getAsBoolean();
      } finally {
        kafkaAway = away;
      }
      if (away) {
        return CHECK_PAUSE;
      }
      check = null;
    }
    if (ledger.isUnreachable()) {
      awaitLedger();
    }
    KafkaConsumer<byte[], byte[]> polled = consumer;
    if (polled == null) {
      polled =
          new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
      consumer = polled;
      meters = new Meters(ledger.meterRegistry());
      KafkaConsumer<?, ?> created = polled;
      meters.bind(() -> new KafkaClientMetrics(created), KafkaClientMetrics::close);
      polled.subscribe(List.of(topic), new Assignment(polled));
    }
    List<Hint> hints = new ArrayList<>();
    boolean reload = false;
    try {
      for (ConsumerRecord<byte[], byte[]> record : polled.poll(POLL_TIMEOUT)) {
        if (asksForReload(record)) {
          reload = true;
          continue;
        }
        Hint hint = parse(record);
        if (hint != null) {
          hints.add(hint);
        }
      }
      kafkaAway = !reload && hints.isEmpty() && isSilent(polled);
    } catch (WakeupException e) {
      return Duration.ZERO;
    } catch (RuntimeException e) {
      finish();
      throw e;
    }
    if (reload) {
      LOG.info("{}: the relay may have lost hints; loading all tasks again", topic);
      driver.reload();
    }
    if (!hints.isEmpty()) {
      driver.hint(hints);
    }
    return Duration.ZERO;
  }

  /** Whether Kafka was never reached. Only an interrupt then ends the loop's turn. Any thread. */
  boolean isChecking() {
    return check != null;
  }

  /** Whether no broker answers; from any thread. */
  boolean isKafkaAway() {
    return kafkaAway;
  }

  /** Polls do not fail without brokers: they return nothing, as if the topic were idle. */
  private boolean isSilent(KafkaConsumer<?, ?> polled) {
    long count =
        polled.metrics().entrySet().stream()
            .filter(metric -> metric.getKey().name().equals("response-total"))
            .mapToLong(metric -> ((Number) metric.getValue().metricValue()).longValue())
            .sum();
    try {
      if (responses.isStalled(true, count)) {
        polled.listTopics(PROBE_LIMIT);
      }
      return false;
    } catch (TimeoutException e) {
      return true;
    }
  }

  /** Leaves the group; fails until the database answers. */
  private void awaitLedger() {
    if (consumer != null) {
      LOG.warn("{}: the database is unreachable; releasing the slots to other dispatchers", topic);
      finish();
      var _ = driver.setSlots(Set.of());
    }
    try {
      var _ = ledger.clock();
    } catch (LedgerException e) {
      throw new LedgerException(
          "the database can't be reached, the slots are left to other dispatchers: "
              + e.getMessage());
    }
  }

  @Override
  public void wakeUp() {
    KafkaConsumer<byte[], byte[]> polled = consumer;
    if (polled != null) {
      polled.wakeup();
    }
  }

  /** Leaves the group. */
  @Override
  @SuppressWarnings("deprecation") // Spring Boot 3.5 has a Kafka client without CloseOptions.
  public void finish() {
    KafkaConsumer<byte[], byte[]> polled = consumer;
    consumer = null;
    kafkaAway = false;
    if (polled != null) {
      meters.close();
      polled.close(CLOSE_LIMIT);
    }
  }

  /** A relay that may have lost hints sends such a record to every partition. */
  private static boolean asksForReload(ConsumerRecord<byte[], byte[]> record) {
    Header type = record.headers().lastHeader("ce_type");
    return type != null && Arrays.equals(RELOAD, type.value());
  }

  private @Nullable Hint parse(ConsumerRecord<byte[], byte[]> record) {
    byte[] value = record.value();
    if (value == null) {
      return null;
    }
    long task = -1;
    int slot = -1;
    String tenant = "";
    Instant due = Instant.EPOCH;
    try (JsonParser parser = json.createParser(value)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        return null;
      }
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String field = parser.currentName();
        parser.nextToken();
        switch (field) {
          case "task" -> task = parser.getLongValue();
          case "slot" -> slot = parser.getIntValue();
          case "tenant" -> tenant = parser.getText();
          case "dueAt" -> due = Instant.parse(parser.getText());
          default -> parser.skipChildren();
        }
      }
      // A tenant name that the database refuses would fail the claims of all tenants.
      boolean valid =
          !tenant.isEmpty() && tenant.equals(Texts.storable(tenant, Limits.TENANT_BYTES));
      return valid && task >= 0 && !due.isBefore(Instant.EPOCH)
          ? new Hint(task, tenant, slot, due, Hint.STREAMED)
          : null;
    } catch (IOException | DateTimeParseException e) {
      LOG.warn(
          "ignoring {}-{}@{}, which is not a hint; the sweep finds its task: {}",
          record.topic(),
          record.partition(),
          record.offset(),
          e.getMessage());
      return null;
    }
  }

  private final class Assignment implements ConsumerRebalanceListener {
    private final KafkaConsumer<byte[], byte[]> owner;
    private final Set<Integer> partitions = new HashSet<>();

    Assignment(KafkaConsumer<byte[], byte[]> owner) {
      this.owner = owner;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
      owner.seekToEnd(assigned);
      for (TopicPartition partition : assigned) {
        owner.position(partition);
        partitions.add(partition.partition());
      }
      var _ = updateSlots();
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
      for (TopicPartition partition : revoked) {
        partitions.remove(partition.partition());
      }
      // Two owners would race for the same tasks. The fencing token protects those in flight.
      try {
        if (!updateSlots().await(REVOKE_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
          LOG.warn("{}: timers of revoked slots are still active after {}", topic, REVOKE_LIMIT);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private CountDownLatch updateSlots() {
      if (!owner.equals(consumer)) {
        // Closed after a failure: the slots stay until the next consumer's assignment.
        return new CountDownLatch(0);
      }
      int count = partitionCount();
      Set<Integer> slots = new HashSet<>();
      for (int slot : TaskFinder.ALL_SLOTS) {
        if (partitions.contains(slot % count)) {
          slots.add(slot);
        }
      }
      return driver.setSlots(slots);
    }

    /**
     * Asks the broker, because the consumer's metadata may be old. Dispatchers with different
     * numbers would leave slots unassigned.
     */
    private int partitionCount() {
      List<PartitionInfo> all = owner.listTopics(REQUEST_TIMEOUT).get(topic);
      if (all == null) {
        throw new IllegalStateException("the broker has no topic " + topic);
      }
      return all.size();
    }
  }
}
