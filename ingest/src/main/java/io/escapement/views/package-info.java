/** Internal. Kafka Streams views of the events: budget usage, and counts per minute. */
@NullMarked
package io.escapement.views;

import org.jspecify.annotations.NullMarked;
