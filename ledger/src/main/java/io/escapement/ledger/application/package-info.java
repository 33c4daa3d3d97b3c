/** What applications call in their own transactions, and the kinds that they declare. */
@NullMarked
package io.escapement.ledger.application;

import org.jspecify.annotations.NullMarked;
