/** Internal. Runs the background threads of all parts, and reports their failures. */
@NullMarked
package io.escapement.ledger.loop;

import org.jspecify.annotations.NullMarked;
