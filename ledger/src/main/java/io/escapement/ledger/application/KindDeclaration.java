package io.escapement.ledger.application;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A kind as an application's code describes it. Null stands for the default.
 *
 * @param source of the application
 */
public record KindDeclaration(
    String source,
    String name,
    String queue,
    String channel,
    @Nullable Integer maxAttempts,
    @Nullable Duration lease,
    @Nullable Duration timeout,
    @Nullable Duration backoff,
    @Nullable Duration maxBackoff,
    KeyDeclaration key,
    LimitDeclaration limit,
    boolean publishResult) {

  public KindDeclaration withName(String other) {
    return new KindDeclaration(
        source,
        other,
        queue,
        channel,
        maxAttempts,
        lease,
        timeout,
        backoff,
        maxBackoff,
        key,
        limit,
        publishResult);
  }
}
