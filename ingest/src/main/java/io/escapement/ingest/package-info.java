/** Internal. Consumes requests and commands from Kafka; the ledger decides each exactly once. */
@NullMarked
package io.escapement.ingest;

import org.jspecify.annotations.NullMarked;
