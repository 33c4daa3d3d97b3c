/** Internal. Claims tasks and settles their attempts. */
@NullMarked
package io.escapement.ledger.dispatch;

import org.jspecify.annotations.NullMarked;
