package io.escapement.client;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests of one key to the producer in the order of their calls. Pacing and waiting
 * for a broker change the order of requests, so only one of a key is in those stages at a time. The
 * next does not wait for a receipt: a request that is refused loses its position. It waits for
 * Kafka's confirmation only if the producer could give up the record in time for another.
 *
 * <p>Thread-safe. Callbacks run without its lock.
 */
final class KeyOrder {

  private record TopicKey(String topic, String key) {}

  /** The requests that the producer has not had, and whether each has asked for its turn. */
  private final Map<TopicKey, SequencedMap<Pending, Boolean>> unsent = new HashMap<>();

  private final Consumer<Pending> begin;

  /** {@code begin} is called when it is the turn of one that had to wait. It must not block. */
  KeyOrder(Consumer<Pending> begin) {
    this.begin = begin;
  }

  void add(Pending pending) {
    TopicKey key = keyOf(pending);
    if (key != null) {
      synchronized (this) {
        unsent.computeIfAbsent(key, same -> new LinkedHashMap<>()).put(pending, false);
      }
    }
  }

  /** Returns true if the caller is to send it now. */
  boolean askForTurn(Pending pending) {
    TopicKey key = keyOf(pending);
    if (key == null) {
      return true;
    }
    synchronized (this) {
      SequencedMap<Pending, Boolean> queue = unsent.get(key);
      return queue == null
          || queue.replace(pending, true) == null
          || queue.firstEntry().getKey().equals(pending);
    }
  }

  /** To be called when one was passed to the producer or has ended. */
  void changed(Pending pending) {
    TopicKey key = keyOf(pending);
    if (key == null || !(pending.isWithProducer() || pending.isFinal() || pending.refusals() > 0)) {
      return;
    }
    Pending next = remove(key, pending);
    if (next != null) {
      begin.accept(next);
    }
  }

  /** Returns the request that has waited for this one; null if there is none. */
  private synchronized @Nullable Pending remove(TopicKey key, Pending pending) {
    SequencedMap<Pending, Boolean> queue = unsent.get(key);
    if (queue == null) {
      return null;
    }
    boolean wasFirst = queue.firstEntry().getKey().equals(pending);
    queue.remove(pending);
    if (queue.isEmpty()) {
      unsent.remove(key);
      return null;
    }
    Map.Entry<Pending, Boolean> first = queue.firstEntry();
    return wasFirst && first.getValue() ? first.getKey() : null;
  }

  /** A command only has to follow its request; see {@link SendOrder}. */
  private static @Nullable TopicKey keyOf(Pending pending) {
    String key = pending.partitionKey;
    return key == null || pending.isCommand ? null : new TopicKey(pending.topic, key);
  }
}
