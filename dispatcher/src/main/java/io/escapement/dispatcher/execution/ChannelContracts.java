package io.escapement.dispatcher.execution;

import io.escapement.ledger.Contract;
import io.escapement.ledger.dispatch.DispatchLedger;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The contracts of the ledger's channels. They are read on demand, because a channel may be defined
 * after the dispatcher has started, and kept, because a contract can't change. Thread-safe.
 */
final class ChannelContracts {

  private final DispatchLedger ledger;
  private final Lock reading = new ReentrantLock();
  private volatile Map<String, Contract> known = Map.of();

  ChannelContracts(DispatchLedger ledger) {
    this.ledger = ledger;
  }

  /** For the channel of a claimed task, which is certainly defined. */
  Contract of(String channel) {
    if (!known.containsKey(channel)) {
      reading.lock();
      try {
        if (!known.containsKey(channel)) {
          Map<String, Contract> all = new HashMap<>();
          ledger.channels().forEach(one -> all.put(one.name(), one.contract()));
          known = all;
        }
      } finally {
        reading.unlock();
      }
    }
    return Objects.requireNonNull(known.get(channel), "the channel is not defined");
  }
}
