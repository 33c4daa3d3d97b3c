package io.escapement.ledger.dispatch;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Says that a lane may have tasks that are due from some time on.
 *
 * @param tenant {@link #ALL_TENANTS} for the oldest tasks of any tenant
 * @param route null for all lanes of the tenant
 */
public record LaneCursor(String tenant, @Nullable Route route, Instant since) {

  public static final String ALL_TENANTS = "";
}
