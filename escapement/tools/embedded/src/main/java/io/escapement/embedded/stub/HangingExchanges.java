package io.escapement.embedded.stub;

import com.sun.net.httpserver.HttpExchange;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * Requests that get no response. Each takes a connection and no thread. The JDK's server does not
 * report that a client has disconnected, so the number is limited: above the limit, the oldest
 * connection is closed. Thread-safe.
 */
final class HangingExchanges {

  static final int LIMIT = 4_096;

  private final Queue<HttpExchange> hanging;

  HangingExchanges(int limit) {
    hanging = new ArrayBlockingQueue<>(limit);
  }

  void add(HttpExchange exchange) {
    while (!hanging.offer(exchange)) {
      closeOldest();
    }
  }

  void closeAll() {
    while (!hanging.isEmpty()) {
      closeOldest();
    }
  }

  private void closeOldest() {
    HttpExchange oldest = hanging.poll();
    if (oldest != null) {
      oldest.close();
    }
  }
}
