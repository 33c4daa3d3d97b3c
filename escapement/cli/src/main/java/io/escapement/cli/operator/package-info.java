/** Internal. The commands that inspect and change the ledger's tasks. */
@NullMarked
package io.escapement.cli.operator;

import org.jspecify.annotations.NullMarked;
