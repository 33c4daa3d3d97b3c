package com.example.booking;

import io.escapement.config.Config;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.runtime.DispatcherStarter;
import java.util.List;
import java.util.Map;

/** How any other Java program runs its handlers. This application does not need it. */
final class WithoutSpring {

  private WithoutSpring() {}

  static Dispatcher start(String ledgerUrl, String brokers, String topicsPrefix) {
    Config config =
        Config.of(
            Map.of(
                "ledger.url", ledgerUrl,
                "ledger.user", "shop",
                "ledger.password", "shop",
                "kafka.bootstrap-servers", brokers,
                "topics.prefix", topicsPrefix));
    return DispatcherStarter.start(config, List.of(new CloseUnpaidBooking()), List.of());
  }
}
