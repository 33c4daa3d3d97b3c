/** Internal. Calls in an application's own transactions, and its kind declarations. */
@NullMarked
package io.escapement.ledger.application;

import org.jspecify.annotations.NullMarked;
