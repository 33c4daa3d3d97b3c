package io.escapement.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BareLoop;
import io.escapement.bench.sql.RecordRows;
import io.escapement.bench.sql.RecordRows.DueRecord;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.event.RecordJson;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import picocli.CommandLine.Command;

@Command(
    name = "publish",
    description = {
      "Due records per second, and their lateness, as a reader of committed records sees them.",
      "  channel  a dispatcher's Kafka channel",
      "  reading  a loop that reads the same rows and produces them in transactions",
      "  marking  that loop, which also marks the rows as done",
      "  timed    for the lateness: transactions at the due times, without a database",
      "  handler  as many tasks for a handler that does nothing, until their results are stored"
    })
final class PublishBench extends BenchCommand {
  private enum Way {
    channel,
    reading,
    marking,
    timed,
    handler
  }

  private static final int DUE_DIGITS = 16;

  /** Longer than the dispatcher's horizon, so that it has a timer for each task without a hint. */
  private static final Duration LEAD = Duration.ofSeconds(3);

  private final Amount records = amount("--records", 50_000, 500, "Records of each backlog.");
  private final Amount rate = amount("--rate", 200, 50, "Records per second for the lateness.");
  private final Amount seconds = amount("--seconds", 15, 1, "Duration of that measurement.");
  private final Amount warmUpTurns =
      amount(
          "--warm-up-turns",
          12,
          1,
          "How often the channel repeats it beforehand, for the JIT compilers.");
  private final Amount tenants = tenants();
  private final Amount payload = payload();
  private final Figures figures = new Figures("publish");
  private final Recorder arrivals = new Recorder(3);
  private List<KafkaProducer<byte[], byte[]>> producers = List.of();

  PublishBench() {
    super(Group.LEDGER, Group.KAFKA, Group.DISPATCHER);
  }

  @Override
  Figures measure(BenchRun run) {
    try (BenchInstance instance =
        run.instance(Map.of(Key.DISPATCHER_HORIZON, "2s", Key.DISPATCHER_SWEEP, "1s"))) {
      instance.setUp(tenants.value());
      instance.topics().create(topic(instance));
      instance.operate(
          "select escapement.define_kafka_channel('kafka', array[?])", topic(instance));
      instance.start("dispatch");
      try (CommittedReader reader =
              CommittedReader.follow(instance, topic(instance), this::arrived);
          KafkaProducer<byte[], byte[]> producer = producer(instance, 0);
          KafkaProducer<byte[], byte[]> second = producer(instance, 1)) {
        producers = List.of(producer, second);
        run.print("warm-up");
        List.of(Way.reading, Way.channel, Way.handler).forEach(way -> drain(instance, way, reader));
        inTurns(
            run,
            List.of(Way.channel, Way.reading, Way.marking, Way.handler),
            way -> {
              double perSecond = drain(instance, way, reader);
              figures.add(way.name(), "records_per_s", perSecond, "records/s");
              return run.printRate(way.name(), perSecond);
            },
            rates -> {
              figures.addRatio(rates, Way.channel, Way.reading);
              figures.addRatio(rates, Way.channel, Way.marking);
              figures.addRatio(rates, Way.handler, Way.reading);
            });
        compareLateness(run, way -> lateness(run, instance, way, reader));
      }
    }
    return figures;
  }

  private static KafkaProducer<byte[], byte[]> producer(BenchInstance instance, int number) {
    Map<String, Object> settings = new HashMap<>(instance.config().kafkaClient());
    settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, topic(instance) + number);
    settings.put(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 5);
    KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    producer.initTransactions();
    return producer;
  }

  /** Two producers take turns, as in the channel. */
  private KafkaProducer<byte[], byte[]> begin() {
    producers = List.copyOf(producers.reversed());
    producers.getFirst().beginTransaction();
    return producers.getFirst();
  }

  private static String topic(BenchInstance instance) {
    return instance.names().prefix() + ".target";
  }

  private void arrived(ConsumerRecord<byte[], byte[]> record, long nanos) {
    long dueMicros = Long.parseLong(new String(record.value(), 0, DUE_DIGITS, UTF_8));
    Instant due = Instant.EPOCH.plus(dueMicros, ChronoUnit.MICROS);
    arrivals.recordValue(Math.max(0, Duration.between(due, Instant.now()).toNanos()));
  }

  private void load(BenchInstance instance, Way way, int count, Duration firstDue, Duration step) {
    BareLoop.Shape shape = instance.shape(BenchHandler.KIND, tenants.value(), payload.value());
    if (way == Way.handler) {
      instance.database().loadWaiting(shape, count, firstDue, step);
    } else {
      new RecordRows(instance.database()).load(shape, topic(instance), count, firstDue, step);
    }
  }

  private double drain(BenchInstance instance, Way way, CommittedReader reader) {
    int total = records.value();
    long before = reader.count();
    instance.operate("select escapement.pause('queue', 'default')");
    load(instance, way, total, Duration.ofSeconds(-1), Duration.ofNanos(1_000));
    instance.database().vacuum();
    Throughput ofLoop =
        way == Way.reading || way == Way.marking
            ? loop(instance, way, total, next -> Instant.EPOCH)
            : null;
    instance.operate("select escapement.resume('queue', 'default')");
    LongSupplier done =
        way == Way.handler
            ? () -> total - instance.database().outstanding("")
            : () -> reader.count() - before;
    Throughput seen = instance.follow("the backlog", done, total);
    instance.awaitOutstanding(0);
    if (done.getAsLong() != total) {
      throw new CommandFailure(done.getAsLong() + " records have arrived instead of " + total);
    }
    return Objects.requireNonNullElse(ofLoop, seen).perSecond(total);
  }

  /** {@code awaitDue} gets the index of the next record, waits for it, and returns its due time. */
  @SuppressWarnings("NullAway") // Kafka's records may have null keys and values.
  private Throughput loop(
      BenchInstance instance, Way way, int total, IntFunction<Instant> awaitDue) {
    RecordRows rows = new RecordRows(instance.database());
    int size = instance.config().number(Key.DISPATCHER_CLAIM_BATCH);
    Throughput throughput = new Throughput();
    List<DueRecord> sent = new ArrayList<>();
    while (sent.size() < total) {
      Instant due = awaitDue.apply(sent.size());
      List<DueRecord> batch = rows.read(sent.isEmpty() ? 0 : sent.getLast().dueMicros(), due, size);
      if (batch.isEmpty()) {
        throw new CommandFailure(
            "the loop has found " + sent.size() + " records instead of " + total);
      }
      KafkaProducer<byte[], byte[]> producer = begin();
      for (DueRecord row : batch) {
        RecordJson json = RecordJson.read(row.json());
        var _ = producer.send(new ProducerRecord<>(json.topic(), json.key(), json.value()));
      }
      producer.commitTransaction();
      if (way == Way.marking) {
        rows.markDone(batch);
      }
      sent.addAll(batch);
      throughput.note(sent.size());
    }
    if (way == Way.reading) {
      rows.markDone(sent);
    }
    return throughput;
  }

  private void compareLateness(BenchRun run, Function<Way, Histogram> lateness) {
    run.print("warm-up");
    List<Way> warmUp = new ArrayList<>(Collections.nCopies(warmUpTurns.value(), Way.channel));
    warmUp.addAll(List.of(Way.marking, Way.timed, Way.handler, Way.handler));
    warmUp.forEach(
        way -> run.print("  p99 %.1f ms: %s", Latencies.millis(lateness.apply(way), 99), way));
    inTurns(
        run,
        List.of(Way.channel, Way.marking, Way.timed, Way.handler),
        way -> {
          Histogram nanos = lateness.apply(way);
          Latencies.report(run, figures, way.name(), nanos);
          return Latencies.millis(nanos, 99);
        },
        p99 -> {
          for (Way way : List.of(Way.channel, Way.marking, Way.timed)) {
            double ratio = p99.getOrDefault(way, 0.0) / p99.getOrDefault(Way.handler, 0.0);
            figures.add(way.name(), "p99_to_handler", ratio, "ratio");
          }
        });
  }

  private Histogram lateness(
      BenchRun run, BenchInstance instance, Way way, CommittedReader reader) {
    int count = rate.value() * seconds.value();
    long before = reader.count();
    Instant start = instance.database().clock();
    arrivals.reset();
    Duration step = Duration.ofNanos(BenchRun.periodNanos(rate.value()));
    if (way == Way.timed) {
      produceOnTime(run, topic(instance), count, step);
    } else if (way == Way.marking) {
      instance.operate("select escapement.pause('queue', 'default')");
      load(instance, way, count, LEAD, step);
      List<Instant> dueTimes = new RecordRows(instance.database()).dueTimes();
      loop(
          instance,
          way,
          count,
          next -> {
            run.requireWanted();
            run.sleep(Duration.between(Instant.now(), dueTimes.get(next)));
            return dueTimes.get(next);
          });
      instance.operate("select escapement.resume('queue', 'default')");
    } else {
      load(instance, way, count, LEAD, step);
      run.sleep(LEAD.plusSeconds(seconds.value()));
    }
    instance.awaitOutstanding(0);
    if (way == Way.handler) {
      new RecordRows(instance.database()).latenessNanos(start).forEach(arrivals::recordValue);
    } else {
      instance.awaitCount("the records", reader::count, before + count);
    }
    return arrivals.getIntervalHistogram();
  }

  private void produceOnTime(BenchRun run, String topic, int count, Duration step) {
    Instant due = Instant.now();
    for (int sent = 0; sent < count; ) {
      run.sleep(Duration.between(Instant.now(), due));
      KafkaProducer<byte[], byte[]> producer = begin();
      for (; sent < count && !due.isAfter(Instant.now()); sent++, due = due.plus(step)) {
        byte[] key = Long.toString(ChronoUnit.MICROS.between(Instant.EPOCH, due)).getBytes(UTF_8);
        byte[] value = Arrays.copyOf(key, Math.max(DUE_DIGITS, payload.value()));
        var _ = producer.send(new ProducerRecord<>(topic, key, value));
      }
      producer.commitTransaction();
    }
  }
}
