package io.escapement.tasks;

import org.jspecify.annotations.Nullable;

/**
 * Gives {@link Tasks} and {@link Schedules} the tenant of calls that name none, such as that of the
 * current request or task. It is called on the caller's thread.
 */
@FunctionalInterface
public interface TenantResolver {

  /** Returns null for the application's default tenant. */
  @Nullable String currentTenant();
}
