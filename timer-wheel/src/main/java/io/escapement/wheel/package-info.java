/** Public API. {@link io.escapement.wheel.TimerWheel}, a hierarchical timing wheel. */
@NullMarked
package io.escapement.wheel;

import org.jspecify.annotations.NullMarked;
