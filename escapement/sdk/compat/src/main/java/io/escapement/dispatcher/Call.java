package io.escapement.dispatcher;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One call to an external system, or one query.
 *
 * @deprecated Use {@link io.escapement.api.Call}.
 */
@Deprecated
public record Call(Task task, @Nullable String address, boolean uncertain, Duration timeout) {}
