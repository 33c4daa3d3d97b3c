/** Internal. Lists of tasks for the console and the command line. */
@NullMarked
package io.escapement.ledger.search;

import org.jspecify.annotations.NullMarked;
