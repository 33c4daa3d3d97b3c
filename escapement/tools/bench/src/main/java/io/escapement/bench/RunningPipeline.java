package io.escapement.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.bench.sql.BareLoop;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Ingest, the relay and dispatchers on one ledger, which does one round of work after the other. So
 * the sides of a comparison use the same warm processes. Not thread-safe.
 */
final class RunningPipeline implements AutoCloseable {

  private static final int LINGER_MILLIS = 5;

  /** Tasks of one kind that are measured together. */
  final class Round {
    private final String kind;
    private final List<String> eventIds;
    private final String mark;
    private final Instant start = instance.database().clock();
    private final AtomicInteger ended = new AtomicInteger();

    private Round(String kind, List<String> eventIds, String mark) {
      this.kind = kind;
      this.eventIds = eventIds;
      this.mark = mark;
    }

    List<String> eventIds() {
      return eventIds;
    }

    void awaitOutcomes(int count) {
      instance.await(count + " outcomes", () -> outcomes.count() > 0 && ended.get() >= count);
    }

    /** Those that have ended so far. */
    AttemptLog attempts() {
      return new AttemptLog(instance.database().attempts(kind, start));
    }

    /** Waits for all outcomes, and fails unless each task was completed once. */
    AttemptLog finish() {
      awaitOutcomes(eventIds.size());
      AttemptLog attempts = attempts();
      attempts.requireEachOnce(eventIds);
      return attempts;
    }
  }

  private final BenchInstance instance;
  private final CommittedReader outcomes;
  private volatile @Nullable Round current;
  private int rounds;
  private long sent;

  /**
   * Starts the processes, which the instance stops.
   *
   * @param combined whether ingest, the relay and the first dispatcher share a process, which
   *     starts sooner
   */
  RunningPipeline(BenchInstance instance, int dispatchers, boolean combined) {
    this.instance = instance;
    instance.startAllParts(combined);
    for (int d = 1; d < dispatchers; d++) {
      instance.start("dispatch");
    }
    instance.await(
        "the dispatchers to share the slots",
        () -> instance.topics().slotsAreDividedAmong(dispatchers));
    this.outcomes =
        CommittedReader.follow(
            instance, instance.names().outcomes(), (outcome, nanos) -> count(outcome.key()));
  }

  private void count(byte[] key) {
    Round round = current;
    if (round != null && new String(key, UTF_8).contains(round.mark)) {
      round.ended.incrementAndGet();
    }
  }

  /**
   * Begins a round whose requests come from elsewhere.
   *
   * @param mark a part of all its event ids, and of no others
   */
  Round expect(String kind, List<String> eventIds, String mark) {
    Round round = new Round(kind, eventIds, mark);
    current = round;
    return round;
  }

  /**
   * Begins a round, and waits until ingest has decided its requests.
   *
   * @param perKey the number of consecutive requests with the same subject
   * @param due null: now
   */
  Round send(BareLoop.Shape shape, int tasks, int perKey, @Nullable Instant due) {
    String mark = "round" + rounds++ + "-";
    List<String> ids = IntStream.range(0, tasks).mapToObj(i -> mark + i).toList();
    Round round = expect(shape.kind(), ids, mark);
    try (RequestProducer producer =
        new RequestProducer(instance, shape.tenants(), shape.valueBytes(), LINGER_MILLIS)) {
      for (int i = 0; i < tasks; i++) {
        producer.send(ids.get(i), shape.kind(), i / perKey, due);
      }
      producer.finish();
    }
    sent += tasks;
    instance.await(
        "all requests to be decided", () -> instance.database().decided(shape.topic()) >= sent);
    return round;
  }

  /**
   * Measures the tasks per second from the requests topic to the outcomes topic.
   *
   * @param ordered whether to check the order of each key
   */
  double perSecond(BareLoop.Shape shape, int tasks, int perKey, boolean ordered) {
    long start = System.nanoTime();
    Round round = send(shape, tasks, perKey, null);
    round.awaitOutcomes(tasks);
    long nanos = System.nanoTime() - start;
    AttemptLog attempts = round.finish();
    if (ordered) {
      attempts.requireOrderByKey(round.eventIds());
    }
    return tasks * 1e9 / nanos;
  }

  @Override
  public void close() {
    outcomes.close();
  }
}
