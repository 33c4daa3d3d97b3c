package io.escapement.ledger.operations;

import org.jspecify.annotations.Nullable;

/**
 * Who asks for an operation, and why. {@code escapement.actions} records both.
 *
 * @param person a name that the caller has authenticated; null for the database login itself
 */
public record Attribution(@Nullable String person, @Nullable String reason) {

  public static Attribution because(@Nullable String reason) {
    return new Attribution(null, reason);
  }
}
