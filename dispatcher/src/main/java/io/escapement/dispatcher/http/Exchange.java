package io.escapement.dispatcher.http;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.Nullable;

/** How a request has ended. */
sealed interface Exchange {

  /**
   * A status was received.
   *
   * @param body cut at the limit, and empty if it could not be read
   * @param incomplete why this is not the whole body; null if it is
   * @param forwarded whether a proxy has read the request, and may have answered it itself
   */
  record Answer(HttpResponse head, byte[] body, @Nullable String incomplete, boolean forwarded)
      implements Exchange {

    int status() {
      return head.getCode();
    }

    @Nullable String header(String name) {
      Header header = head.getFirstHeader(name);
      return header == null ? null : header.getValue();
    }

    String text() {
      return new String(body, StandardCharsets.UTF_8).strip();
    }
  }

  /** Nothing of the request was written. */
  record NotSent(IOException why) implements Exchange {}

  /** The request may have been written, and no status was received in time. */
  record TimedOut() implements Exchange {}

  /** The request may have been written, and the connection broke before a status. */
  record Broken(IOException why) implements Exchange {}
}
