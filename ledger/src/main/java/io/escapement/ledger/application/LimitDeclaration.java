package io.escapement.ledger.application;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The limit of a kind over all dispatchers. All values are null if it has none. */
public record LimitDeclaration(
    @Nullable Integer concurrency,
    @Nullable Integer rate,
    @Nullable Duration per,
    @Nullable Integer burst) {}
