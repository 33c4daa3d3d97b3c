/**
 * Internal. The outbox relay: sends committed outbox events to Kafka, exactly once for consumers
 * that read committed records. Only this package uses Debezium.
 */
@NullMarked
package io.escapement.relay;

import org.jspecify.annotations.NullMarked;
