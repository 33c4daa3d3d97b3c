/** Internal. Names and registers metrics. */
@NullMarked
package io.escapement.ledger.metrics;

import org.jspecify.annotations.NullMarked;
