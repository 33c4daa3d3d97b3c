package io.escapement.ledger;

import java.util.Locale;

/**
 * The attributes of a request that the Java code passes from its record to its handler without
 * looking at them. CONTRIBUTING.md says how to add one.
 */
public enum RequestAttribute {
  /** The trace that the request belongs to, as W3C's header. */
  TRACEPARENT,
  /** Context for the handler's logs, as W3C's header. */
  BAGGAGE;

  private final String key = name().toLowerCase(Locale.ROOT);

  /** The name in a CloudEvent, of the column, and after {@code p_} of the SQL parameter. */
  public String key() {
    return key;
  }
}
