/** Internal. Wake-ups, which save the wait for a poll; see docs/internals/wake-ups.md. */
@NullMarked
package io.escapement.ledger.wake;

import org.jspecify.annotations.NullMarked;
