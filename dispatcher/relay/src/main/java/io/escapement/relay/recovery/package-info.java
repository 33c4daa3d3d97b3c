/**
 * Internal. Recovery from transaction markers that Kafka has lost.
 *
 * <p>A transaction ends with a marker in each of its partitions. Where the marker is missing, the
 * records hang: readers of committed records wait in front of them. The producer's next marker in
 * that partition then decides about them too, so a later abort discards committed events.
 */
@NullMarked
package io.escapement.relay.recovery;

import org.jspecify.annotations.NullMarked;
