package io.escapement.ledger.application;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** An instant, or an offset that the database adds to a time of its own clock, or neither. */
public record LedgerTime(@Nullable Instant instant, @Nullable Duration offset) {

  public static final LedgerTime NONE = new LedgerTime(null, null);
}
