/** Internal. Decides the records of the request topics. */
@NullMarked
package io.escapement.ledger.admission;

import org.jspecify.annotations.NullMarked;
