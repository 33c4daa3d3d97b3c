/** Internal. Knows when to claim, by hints, timers and the sweep. {@code Discovery} is public. */
@NullMarked
package io.escapement.dispatcher.discovery;

import org.jspecify.annotations.NullMarked;
