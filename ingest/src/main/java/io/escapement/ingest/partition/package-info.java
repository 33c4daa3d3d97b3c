/** Internal. The partitions of the consumer, their states and positions. */
@NullMarked
package io.escapement.ingest.partition;

import org.jspecify.annotations.NullMarked;
