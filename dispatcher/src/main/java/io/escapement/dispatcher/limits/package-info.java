/**
 * Internal. Rate limits, concurrency limits and circuit breakers. {@code LaneLimit}, {@code
 * LaneLimits} and {@code Outages} are public.
 */
@NullMarked
package io.escapement.dispatcher.limits;

import org.jspecify.annotations.NullMarked;
