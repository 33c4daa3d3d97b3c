/** Internal. Status, audit, operator functions and process reports. */
@NullMarked
package io.escapement.ledger.operations;

import org.jspecify.annotations.NullMarked;
