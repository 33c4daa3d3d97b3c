package io.escapement.dispatcher;

import io.escapement.ledger.dispatch.DispatchLedger;

/** Not in {@link Dispatcher}, whose methods are public API. */
public final class DispatcherLauncher {
  private DispatcherLauncher() {}

  /** Starts a dispatcher on a ledger that is open already, and that it closes when it stops. */
  public static Dispatcher start(
      DispatcherConfig config, DispatchLedger ledger, Handlers handlers, Channels channels) {
    ledger.resize(config.ledger().poolSize());
    return Dispatcher.start(config, ledger, handlers, channels, System::nanoTime);
  }
}
