package io.escapement.ledger.application;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A row of the view {@code schedules}.
 *
 * @param state ACTIVE, PAUSED, BROKEN or BLOCKED
 * @param nextAt null while it is paused
 */
public record StoredSchedule(
    String kind,
    ScheduleDeclaration declaration,
    @Nullable String subject,
    String state,
    @Nullable Instant nextAt,
    long skipped) {}
