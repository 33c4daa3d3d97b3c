package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/** Reads the committed records of a topic from its beginning, in its own thread. */
final class CommittedReader implements AutoCloseable {

  private static final Duration POLL = Duration.ofMillis(200);

  private final KafkaConsumer<byte[], byte[]> consumer;
  private final ObjLongConsumer<ConsumerRecord<byte[], byte[]>> arrival;
  private final AtomicLong count = new AtomicLong();
  private final Thread thread;
  private volatile @Nullable Exception failure;
  private volatile boolean closed;

  private CommittedReader(
      KafkaConsumer<byte[], byte[]> consumer,
      ObjLongConsumer<ConsumerRecord<byte[], byte[]>> arrival) {
    this.consumer = consumer;
    this.arrival = arrival;
    this.thread = Thread.ofPlatform().daemon().name(CpuMeter.LOAD + "reader").unstarted(this::read);
  }

  /** The callback gets each record and its {@link System#nanoTime}, in the reader's thread. */
  static CommittedReader follow(
      BenchInstance instance,
      String topic,
      ObjLongConsumer<ConsumerRecord<byte[], byte[]>> arrival) {
    Map<String, Object> properties = new HashMap<>(instance.config().kafkaClient());
    properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    List<TopicPartition> partitions =
        consumer.partitionsFor(topic).stream()
            .map(info -> new TopicPartition(topic, info.partition()))
            .toList();
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    CommittedReader reader = new CommittedReader(consumer, arrival);
    reader.thread.start();
    return reader;
  }

  /** The number of records so far. Throws if reading failed. */
  long count() {
    Exception broken = failure;
    if (broken != null) {
      throw new CommandFailure("the benchmark's reader failed: " + broken.getMessage(), broken);
    }
    return count.get();
  }

  @Override
  public void close() {
    closed = true;
    consumer.wakeup();
    try {
      thread.join(Duration.ofSeconds(10));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void read() {
    try (consumer) {
      while (!closed) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
        long nanos = System.nanoTime();
        for (ConsumerRecord<byte[], byte[]> record : records) {
          arrival.accept(record, nanos);
        }
        count.addAndGet(records.count());
      }
    } catch (WakeupException e) {
      closed = true;
    } catch (KafkaException e) {
      failure = e;
    }
  }
}
