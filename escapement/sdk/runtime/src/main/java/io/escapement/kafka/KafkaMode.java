package io.escapement.kafka;

import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerSettings;
import io.escapement.ledger.Role;
import java.util.Optional;

/**
 * Decides whether a process uses Kafka. The ledger stores the mode, and a process follows it unless
 * {@code kafka.enabled} is set.
 *
 * <p>A setting that contradicts the ledger is refused, with one exception: after Kafka was added, a
 * process may still start without it. Otherwise an instance that crashes before the rolling restart
 * has reached it could not come back.
 */
public final class KafkaMode {

  private static final String ADD = "to add Kafka, run: escapement migrate --kafka-enabled=true";

  private KafkaMode() {}

  /** The value of {@code kafka.enabled}; empty if it is not set. */
  public static Optional<Boolean> setting(Config config) {
    return Optional.of(config.text(Key.KAFKA_ENABLED))
        .filter(value -> !value.isEmpty())
        .map(Boolean::parseBoolean);
  }

  /** Looks only at the settings, so {@link #resolve} them first if there is a ledger. */
  public static boolean isOff(Config config) {
    return !setting(config).orElse(true);
  }

  /** The setting if there is one, and otherwise the ledger's mode. */
  public static boolean usesKafka(Config config, LedgerSettings ledger) {
    return setting(config).orElse(ledger.kafka());
  }

  /**
   * Returns the settings, with {@code kafka.enabled=false} if the process runs without Kafka.
   *
   * @throws ConfigException if they contradict the ledger
   */
  public static Config resolve(Config config, LedgerSettings ledger) {
    Optional<String> conflict = conflict(config, ledger);
    if (conflict.isPresent()) {
      throw new ConfigException(conflict.get());
    }
    return ledger.kafka() || isOff(config) ? config : config.with(Key.KAFKA_ENABLED, "false");
  }

  /** The same, on a connection of its own. */
  public static Config resolve(Config config, Role role) {
    try (Ledger ledger = new Ledger(config.ledger().withPoolSize(1), role)) {
      return resolve(config, ledger.settings());
    }
  }

  /** Why a process with these settings must not use the ledger, and the fix. */
  public static Optional<String> conflict(Config config, LedgerSettings ledger) {
    String setting = config.describe(Key.KAFKA_ENABLED);
    if (usesKafka(config, ledger) && !ledger.kafka()) {
      return Optional.of(
          setting + " is true, but the ledger runs without Kafka; remove the setting or, " + ADD);
    }
    if (isOff(config) && ledger.kafka() && !ledger.kafkaAdded()) {
      return Optional.of(
          setting
              + " is false, but the ledger uses Kafka; remove the setting, or run: escapement"
              + " migrate --no-kafka");
    }
    return Optional.empty();
  }

  /** The warning for a process that stays without Kafka after it was added. */
  public static Optional<String> leftBehind(Config config, LedgerSettings ledger) {
    return isOff(config) && ledger.kafkaAdded()
        ? Optional.of(
            "Kafka was added to the ledger, but this process runs without it; restart it without"
                + " kafka.enabled=false")
        : Optional.empty();
  }

  /** Throws a {@link ConfigException} if Kafka is off. */
  public static void require(Config config, String feature) {
    if (isOff(config)) {
      throw new ConfigException(refusal(feature));
    }
  }

  /** The same words as those of {@code lack_of_kafka()} in the ledger. */
  public static String refusal(String feature) {
    return feature + " needs Kafka, but kafka.enabled is false; " + ADD;
  }
}
