package io.escapement.demo;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.kafka.KafkaMode;

/** The output of {@code up --json}. */
final class Addresses {

  private Addresses() {}

  /** Returns one line. The address of the console or the monitoring is empty if it is off. */
  static String json(Config config, String console, String monitoring) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("ledgerUrl", config.text(Key.LEDGER_URL))
        .put("ledgerUser", config.text(Key.LEDGER_USER))
        .put(
            "bootstrapServers",
            KafkaMode.isOff(config) ? null : config.text(Key.KAFKA_BOOTSTRAP_SERVERS))
        .put("topicsPrefix", config.text(Key.TOPICS_PREFIX))
        .put("console", console.isEmpty() ? null : console)
        .put("metrics", monitoring.isEmpty() ? null : monitoring + "/metrics")
        .toString();
  }
}
