/** Access to the Kafka cluster and its topics. */
@NullMarked
package io.escapement.kafka;

import org.jspecify.annotations.NullMarked;
