package io.escapement.ledger.dispatch;

import org.jspecify.annotations.Nullable;

/**
 * One tenant's tasks of a route.
 *
 * @param tenant null for the whole route
 */
public record TenantLane(@Nullable String tenant, Route route) {

  /** As a value of the type {@code escapement.lane}. */
  String literal() {
    return "(%s,%s,%s)"
        .formatted(
            tenant == null ? "" : quoted(tenant), quoted(route.kind()), quoted(route.channel()));
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
