package io.escapement.relay;

import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Asks every few seconds whether any broker answers. A relay that stands by or is idle would not
 * notice otherwise, and one that sends only after its timeouts.
 */
final class KafkaProbe implements Loop.Body {

  static final Duration INTERVAL = Duration.ofSeconds(3);

  private final RelayConfig config;
  private final RelayCounters counters;
  private @Nullable Admin admin;

  KafkaProbe(RelayConfig config, RelayCounters counters) {
    this.config = config;
    this.counters = counters;
  }

  @Override
  public Duration runOnce() throws InterruptedException {
    try {
      if (admin == null) {
        admin = Admin.create(properties());
      }
      admin.describeCluster().clusterId().get();
      counters.setKafkaFailure(null);
    } catch (ExecutionException | KafkaException e) {
      // A new client finds brokers whose addresses have changed.
      finish();
      counters.setKafkaFailure(KafkaFailures.probing(config, e).getMessage());
    }
    return INTERVAL;
  }

  private Map<String, Object> properties() {
    Map<String, Object> properties = new HashMap<>(config.kafka());
    int millis = Math.toIntExact(config.tuning().answerTimeout().toMillis());
    properties.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, millis * 2 / 3);
    properties.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, millis / 4);
    // Otherwise the client logs thousands of lines a second while no broker answers.
    properties.put(AdminClientConfig.METADATA_RECOVERY_STRATEGY_CONFIG, "none");
    return properties;
  }

  @Override
  public void finish() {
    if (admin != null) {
      admin.close(Duration.ZERO);
      admin = null;
    }
  }
}
