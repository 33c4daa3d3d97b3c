package io.escapement.dispatcher.discovery;

import io.escapement.ledger.TopicNames;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A consumer of each queue's dispatch topic. Its group shares the slots among the dispatchers. */
public final class KafkaHints implements HintSource {

  private final Map<String, String> kafka;
  private final TopicNames topics;
  private final DispatchLedger ledger;
  private final @Nullable Function<String, @Nullable BooleanSupplier> checks;
  private final LongSupplier nanoClock;
  private final Map<HintConsumer, Loop> consumers = new ConcurrentHashMap<>();

  /**
   * Connects only when it serves a queue.
   *
   * @param checks gives the check, if any, that must pass before a queue's group is joined. It
   *     returns false while no broker answers
   */
  public KafkaHints(
      Map<String, String> kafka,
      TopicNames topics,
      DispatchLedger ledger,
      @Nullable Function<String, @Nullable BooleanSupplier> checks,
      LongSupplier nanoClock) {
    this.kafka = kafka;
    this.topics = topics;
    this.ledger = ledger;
    this.checks = checks;
    this.nanoClock = nanoClock;
  }

  @Override
  public void serve(String queue, DriverMailbox driver, Loops loops) {
    String group = topics.prefix() + "-dispatcher-" + queue;
    BooleanSupplier check = checks == null ? null : checks.apply(queue);
    HintConsumer consumer =
        new HintConsumer(topics.dispatch(queue), group, kafka, ledger, driver, check, nanoClock);
    consumers.put(consumer, loops.start("escapement-hints-" + queue, consumer));
  }

  @Override
  public Collection<Loop> loops() {
    return consumers.values();
  }

  @Override
  public boolean isKafkaAway() {
    return consumers.keySet().stream().anyMatch(HintConsumer::isKafkaAway);
  }

  @Override
  public boolean hasAllHints() {
    return !isKafkaAway();
  }

  @Override
  public void close() {
    consumers.forEach(
        (consumer, loop) -> {
          // Then the loop waits for a broker or a connection, which only an interrupt ends.
          if (consumer.isChecking() || ledger.isUnreachable()) {
            loop.stopNow();
          } else {
            loop.stop();
          }
        });
    consumers.values().forEach(Loop::close);
  }
}
