package io.escapement.relay;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TopicNames;
import io.escapement.relay.recovery.LogReader;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * A relay's configuration.
 *
 * @param ledger the database; the login must have the attribute {@code replication} and be a member
 *     of {@code escapement_relay}. The pool size is not used
 * @param kafka properties for all Kafka clients, at least {@code bootstrap.servers}. Properties
 *     that exactly-once delivery depends on are refused
 * @param slot the replication slot; relays with the same slot elect one leader
 */
public record RelayConfig(
    LedgerConfig ledger,
    Map<String, String> kafka,
    TopicNames topics,
    String slot,
    RelayTuning tuning) {

  private static final String BOOTSTRAP = "bootstrap.servers";
  private static final Pattern SHOWN =
      Pattern.compile(".*\\.(protocol|mechanism|type|location|ms|size|bytes)");
  private static final Set<String> RESERVED =
      Set.of(
          "acks",
          "auto.offset.reset",
          "enable.auto.commit",
          "enable.idempotence",
          "group.id",
          "isolation.level",
          "key.deserializer",
          "key.serializer",
          "transaction.timeout.ms",
          "transactional.id",
          "value.deserializer",
          "value.serializer");

  public RelayConfig {
    kafka = Map.copyOf(kafka);
    if (!slot.matches("[a-z0-9_]{1,63}")) {
      throw new IllegalArgumentException(
          "relay.slot is '"
              + slot
              + "'; it must be 1 to 63 lower-case letters, digits or underscores");
    }
    if (kafka.getOrDefault(BOOTSTRAP, "").isBlank()) {
      throw new IllegalArgumentException(
          "kafka.bootstrap-servers is missing; set it to the brokers' host:port list");
    }
    for (String name : kafka.keySet()) {
      if (RESERVED.contains(name)) {
        throw new IllegalArgumentException(
            "kafka." + name + " is set by the relay; remove it from the configuration");
      }
    }
  }

  String bootstrapServers() {
    return kafka.getOrDefault(BOOTSTRAP, "");
  }

  LogReader openLogReader() {
    return new LogReader(kafka, tuning.answerTimeout());
  }

  /** Kafka fences all older producers with the same transactional id. */
  String transactionalId() {
    return topics.prefix() + "-relay-" + slot;
  }

  @Override
  public String toString() {
    Map<String, String> masked = new TreeMap<>();
    kafka.forEach((name, value) -> masked.put(name, isSecret(name) ? "***" : value));
    return "RelayConfig[ledger=%s, kafka=%s, topics=%s, slot=%s, tuning=%s]"
        .formatted(ledger, masked, topics, slot, tuning);
  }

  /** Also private keys, and the credentials of plug-ins. */
  private static boolean isSecret(String name) {
    return !name.equals(BOOTSTRAP) && !SHOWN.matcher(name).matches();
  }
}
