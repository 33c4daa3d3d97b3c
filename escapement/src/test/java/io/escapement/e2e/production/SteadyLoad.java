package io.escapement.e2e.production;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cloudevents.CloudEvent;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.cloudevents.kafka.CloudEventSerializer;
import io.escapement.ledger.AwaitDefaults;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * An application without Escapement's libraries. Each second, it sends about 20 requests with the
 * CloudEvents SDK, and enqueues about 20 with JDBC, each beside a row in its own table. A quarter
 * are HTTP deliveries, and a fifth are delayed. It never repeats a request.
 */
final class SteadyLoad implements AutoCloseable {

  /** Requests come in small groups: one by one, their transactions would fill two cores. */
  private static final int INTERVAL_MILLIS = 250;

  private static final int GROUP = 5;
  private static final long MIN_GAP_NANOS = MILLISECONDS.toNanos(INTERVAL_MILLIS / 2);
  private static final int MAX_DELAY_INTERVALS = 8;
  private static final String ENQUEUE =
      "select escapement.enqueue(?, ?, ?, ?, ?, p_due => now() + ? * interval '1 millisecond')";

  private final String tenant;
  private final String topic;
  private final String url;
  private final Random kafkaChoices;
  private final Random enqueueChoices;
  private final AtomicInteger numbers = new AtomicInteger();
  private final Queue<ShopOrder> issued = new ConcurrentLinkedQueue<>();
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final Queue<Exception> unexpected = new ConcurrentLinkedQueue<>();
  private final List<Runnable> ways = new ArrayList<>(List.of(this::send, this::enqueue));
  private @Nullable ScheduledExecutorService senders;
  private volatile @Nullable KafkaProducer<String, CloudEvent> producer;
  private volatile @Nullable Connection connection;

  /** The tenant is also the beginning of each id. */
  SteadyLoad(String tenant, long seed, String topic, String url) {
    this.tenant = tenant;
    this.topic = topic;
    this.url = url;
    kafkaChoices = new Random(seed);
    enqueueChoices = new Random(seed + 1);
  }

  /** Until then, it enqueues all requests. */
  void useKafka(Map<String, Object> kafka) {
    producer = new KafkaProducer<>(kafka, new StringSerializer(), new CloudEventSerializer());
  }

  String tenant() {
    return tenant;
  }

  /** Calls another sender as often as each of its own. */
  void add(Runnable sender) {
    ways.add(sender);
  }

  /** Starts, or goes on after {@link #stop}. */
  void start() {
    senders = Executors.newScheduledThreadPool(ways.size(), Thread.ofPlatform().daemon().factory());
    for (Runnable sender : ways) {
      AtomicLong lastNanos = new AtomicLong(System.nanoTime() - MIN_GAP_NANOS);
      var _ =
          senders.scheduleAtFixedRate(
              () -> sendGroup(sender, lastNanos), 0, INTERVAL_MILLIS, MILLISECONDS);
    }
  }

  /** Waits until the load has issued as many further requests as it does in this time. */
  void awaitRequestsOf(Duration time) {
    long wanted = issued.size() + 2 * GROUP * time.toMillis() / INTERVAL_MILLIS;
    await("further requests").until(() -> issued.size() >= wanted);
  }

  /** Afterwards, Kafka has acknowledged each of its requests. */
  void stop() throws InterruptedException {
    if (senders != null) {
      senders.shutdown();
      assertThat(senders.awaitTermination(AwaitDefaults.TIMEOUT.toMillis(), MILLISECONDS)).isTrue();
    }
    if (producer != null) {
      producer.flush();
    }
    assertThat(unexpected).isEmpty();
  }

  /** In order, whatever became of them. */
  List<ShopOrder> issued() {
    return List.copyOf(issued);
  }

  /** Whether Kafka has the request, or its commit has returned. */
  boolean isAcknowledged(ShopOrder order) {
    return acknowledged.contains(order.id());
  }

  @Override
  public void close() {
    if (senders != null) {
      senders.shutdownNow();
    }
    if (producer != null) {
      producer.close(Duration.ZERO);
    }
    disconnect();
  }

  /** Groups that were missed during an outage are not made up for. */
  private void sendGroup(Runnable sender, AtomicLong lastNanos) {
    if (System.nanoTime() - lastNanos.get() < MIN_GAP_NANOS) {
      return;
    }
    lastNanos.set(System.nanoTime());
    try {
      for (int i = 0; i < GROUP; i++) {
        sender.run();
      }
    } catch (RuntimeException e) {
      unexpected.add(e);
    }
  }

  private ShopOrder next(boolean enqueued, Random choices) {
    boolean mail = choices.nextInt(4) == 0;
    int delay =
        choices.nextInt(5) == 0 ? INTERVAL_MILLIS * (1 + choices.nextInt(MAX_DELAY_INTERVALS)) : 0;
    String id = tenant + "-" + numbers.incrementAndGet();
    ShopOrder order = new ShopOrder(id, enqueued, mail, delay, System.nanoTime());
    issued.add(order);
    return order;
  }

  private void send() {
    if (producer == null) {
      enqueue();
      return;
    }
    ShopOrder order = next(false, kafkaChoices);
    CloudEvent event =
        CloudEventBuilder.v1()
            .withSource(URI.create(ShopOrder.SOURCE))
            .withId(order.id())
            .withType(order.kind())
            .withExtension("tenant", tenant)
            .withExtension("delayms", order.delayMillis())
            .withData("application/json", order.data().getBytes(UTF_8))
            .build();
    var _ =
        producer.send(
            new ProducerRecord<>(topic, ShopOrder.SOURCE + "|" + order.id(), event),
            (record, failure) -> {
              if (failure == null) {
                acknowledged.add(order.id());
              } else {
                unexpected.add(failure);
              }
            });
  }

  private synchronized void enqueue() {
    ShopOrder order = next(true, enqueueChoices);
    try {
      Connection session = connection;
      if (session == null) {
        session = DriverManager.getConnection(url, "shop", Manual.password("shop"));
        connection = session;
        session.setAutoCommit(false);
      }
      try (PreparedStatement insert = session.prepareStatement("insert into shop.sale values (?)");
          PreparedStatement enqueue = session.prepareStatement(ENQUEUE)) {
        insert.setString(1, order.id());
        insert.execute();
        enqueue.setString(1, ShopOrder.SOURCE);
        enqueue.setString(2, order.id());
        enqueue.setString(3, order.kind());
        enqueue.setString(4, order.data());
        enqueue.setString(5, tenant);
        enqueue.setInt(6, order.delayMillis());
        enqueue.execute();
      }
      session.commit();
      acknowledged.add(order.id());
    } catch (SQLException e) {
      // After a lost connection, the application's table shows whether it was committed.
      if (!String.valueOf(e.getSQLState()).matches("08...|57P0.")) {
        unexpected.add(e);
      }
      disconnect();
    }
  }

  private void disconnect() {
    Connection session = connection;
    connection = null;
    try {
      if (session != null) {
        session.abort(Runnable::run);
      }
    } catch (SQLException e) {
      unexpected.add(e);
    }
  }
}
