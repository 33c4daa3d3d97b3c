package io.escapement.api;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One call to an external system, or one query about earlier calls of the same task.
 *
 * @param task the task; its {@link Task#idempotencyKey} is the same for all its calls
 * @param address the recipient's address from the preference; null unless the kind is routed by
 *     preference
 * @param uncertain whether an earlier call of the task may have been accepted
 * @param timeout how long the call may take
 */
public record Call(Task task, @Nullable String address, boolean uncertain, Duration timeout) {}
