package io.escapement.ingest.decide;

import io.escapement.ledger.metrics.Meters;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Counters since the process started, see {@code IngestHealth}. Threads: any. */
public final class IngestStats {

  public final LongAdder batches = new LongAdder();
  public final LongAdder fences = new LongAdder();
  public final LongAdder failures = new LongAdder();
  public final LongAdder isolatedRecords = new LongAdder();

  private final Map<String, LongAdder> decisions = new ConcurrentHashMap<>();
  private final Meters meters;
  private final String topic;
  private final Timer delay;
  private final DistributionSummary sizes;

  /** The time from the timestamp of the last decided record to its decision. */
  private volatile long latestDelayMillis;

  /**
   * Creates counters that are 0.
   *
   * @param topic which topic it is about: requests or commands
   */
  public IngestStats(Meters meters, String topic) {
    this.meters = meters;
    this.topic = topic;
    this.delay = meters.timer("ingest.delay", "Time from a record to its decision", "topic", topic);
    this.sizes = meters.sizes("ingest.batch.records", "Records decided together", "topic", topic);
    meters.count("ingest.fences", "Partitions lost in a batch", fences::sum, "topic", topic);
  }

  public void decided(String decision) {
    decisions
        .computeIfAbsent(
            decision,
            name -> {
              LongAdder count = new LongAdder();
              meters.count(
                  "ingest.records",
                  "Decided records",
                  count::sum,
                  "topic",
                  topic,
                  "decision",
                  name);
              return count;
            })
        .increment();
  }

  /** Counts a transaction that decided these records. */
  void committed(List<ConsumerRecord<byte[], byte[]>> records) {
    batches.increment();
    sizes.record(records.size());
    long now = System.currentTimeMillis();
    for (ConsumerRecord<byte[], byte[]> one : records) {
      latestDelayMillis = Math.max(0, now - one.timestamp());
      delay.record(latestDelayMillis, TimeUnit.MILLISECONDS);
    }
  }

  public Map<String, Long> decisions() {
    Map<String, Long> counts = new TreeMap<>();
    decisions.forEach((decision, count) -> counts.put(decision, count.sum()));
    return counts;
  }

  public long latestDelayMillis() {
    return latestDelayMillis;
  }
}
