package io.escapement.dispatcher;

import io.escapement.dispatcher.discovery.HintSource;
import io.escapement.dispatcher.discovery.InProcessHints;
import io.escapement.dispatcher.discovery.KafkaHints;
import io.escapement.dispatcher.discovery.WakeUpHints;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.wake.WakeUps;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Not in {@link Dispatcher}, whose methods are public API. */
public final class DispatcherLauncher {
  private DispatcherLauncher() {}

  /**
   * Starts a dispatcher on an open ledger. The dispatcher closes the ledger when it stops.
   *
   * @param kafkaChecks gives null for a queue whose topic has been checked. The dispatcher runs the
   *     tasks of another without Kafka, and joins its consumer group when its check returns true
   */
  public static Dispatcher start(
      DispatcherConfig config,
      DispatchLedger ledger,
      Handlers handlers,
      Channels channels,
      DispatcherOptions options,
      WakeUps wakeUps,
      Function<String, @Nullable BooleanSupplier> kafkaChecks) {
    ledger.resize(config.ledger().poolSize());
    HintSource hints =
        new WakeUpHints(
            options.withKafka()
                ? new KafkaHints(
                    config.kafka(), config.topics(), ledger, kafkaChecks, System::nanoTime)
                : new InProcessHints(),
            wakeUps);
    return Dispatcher.start(config, ledger, handlers, channels, options, hints, System::nanoTime);
  }
}
