package io.escapement.dispatcher;

import io.escapement.dispatcher.discovery.KafkaHints;
import io.escapement.ledger.dispatch.DispatchLedger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Not in {@link Dispatcher}, whose methods are public API. */
public final class DispatcherLauncher {
  private DispatcherLauncher() {}

  /**
   * Starts a dispatcher on an open ledger. The dispatcher closes the ledger when it stops.
   *
   * @param kafkaCheck null unless Kafka did not answer at the start. The dispatcher then runs tasks
   *     without Kafka, and joins its consumer groups when this check returns true
   */
  public static Dispatcher start(
      DispatcherConfig config,
      DispatchLedger ledger,
      Handlers handlers,
      Channels channels,
      @Nullable BooleanSupplier kafkaCheck) {
    ledger.resize(config.ledger().poolSize());
    KafkaHints hints =
        new KafkaHints(config.kafka(), config.topics(), ledger, kafkaCheck, System::nanoTime);
    return Dispatcher.start(config, ledger, handlers, channels, hints, System::nanoTime);
  }
}
