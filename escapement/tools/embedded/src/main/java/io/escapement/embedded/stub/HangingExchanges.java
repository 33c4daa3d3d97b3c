package io.escapement.embedded.stub;

import com.sun.net.httpserver.HttpExchange;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Requests that get no response. Each takes a connection and no thread. The JDK's server does not
 * report that a client has disconnected, so the number is limited: above the limit, the oldest
 * connection is closed. Thread-safe.
 */
final class HangingExchanges {

  static final int LIMIT = 4_096;

  private final int limit;
  private final Deque<HttpExchange> hanging = new ArrayDeque<>();

  HangingExchanges(int limit) {
    this.limit = limit;
  }

  void add(HttpExchange exchange) {
    HttpExchange oldest = push(exchange);
    if (oldest != null) {
      oldest.close();
    }
  }

  void closeAll() {
    HttpExchange next = poll();
    while (next != null) {
      next.close();
      next = poll();
    }
  }

  private synchronized @Nullable HttpExchange push(HttpExchange exchange) {
    hanging.addLast(exchange);
    return hanging.size() > limit ? hanging.pollFirst() : null;
  }

  private synchronized @Nullable HttpExchange poll() {
    return hanging.pollFirst();
  }
}
