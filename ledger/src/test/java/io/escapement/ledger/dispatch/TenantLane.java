package io.escapement.ledger.dispatch;

import org.jspecify.annotations.Nullable;

/**
 * One tenant's tasks of a kind and channel.
 *
 * @param tenant null for all tenants
 */
public record TenantLane(@Nullable String tenant, Lane lane) {

  /** As a value of the type {@code escapement.lane}. */
  String literal() {
    return "(%s,%s,%s)"
        .formatted(
            tenant == null ? "" : quoted(tenant), quoted(lane.kind()), quoted(lane.channel()));
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
