/** Internal. Access to Kafka and its topics. {@code KafkaUnavailableException} is public. */
@NullMarked
package io.escapement.kafka;

import org.jspecify.annotations.NullMarked;
