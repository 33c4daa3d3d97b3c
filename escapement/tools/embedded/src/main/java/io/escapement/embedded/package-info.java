/** Internal. A real PostgreSQL server and Kafka broker for the demo, {@code up} and tests. */
@NullMarked
package io.escapement.embedded;

import org.jspecify.annotations.NullMarked;
