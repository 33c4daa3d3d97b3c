/** Internal. Parsing of Kafka records as requests and commands. */
@NullMarked
package io.escapement.ingest.read;

import org.jspecify.annotations.NullMarked;
