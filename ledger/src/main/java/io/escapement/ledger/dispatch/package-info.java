/** Internal. Claims tasks and ends their attempts. */
@NullMarked
package io.escapement.ledger.dispatch;

import org.jspecify.annotations.NullMarked;
