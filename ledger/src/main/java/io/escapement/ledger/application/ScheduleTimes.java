package io.escapement.ledger.application;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** A cron expression and its zone, or an interval and its anchor. Null stands for the default. */
public record ScheduleTimes(
    @Nullable String cron,
    @Nullable String zone,
    @Nullable Duration every,
    @Nullable Instant anchor) {}
