/** Internal. The outbox and its replication slot, for the relay. */
@NullMarked
package io.escapement.ledger.outbox;

import org.jspecify.annotations.NullMarked;
