/** Internal. Deciding requests and executing commands, in batches. */
@NullMarked
package io.escapement.ingest.decide;

import org.jspecify.annotations.NullMarked;
