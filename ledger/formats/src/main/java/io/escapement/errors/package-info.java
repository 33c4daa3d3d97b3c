/** Internal. Classifies and explains Kafka's exceptions. Its users supply kafka-clients. */
@NullMarked
package io.escapement.errors;

import org.jspecify.annotations.NullMarked;
