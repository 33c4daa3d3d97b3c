/** Public API. {@link io.escapement.client.EscapementClient} sends requests through Kafka. */
@NullMarked
package io.escapement.client;

import org.jspecify.annotations.NullMarked;
