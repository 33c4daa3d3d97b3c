/**
 * Internal. Retries the records of Spring Kafka listeners. Only {@code ListenerRetries} loads it.
 */
@NullMarked
package io.escapement.listener;

import org.jspecify.annotations.NullMarked;
