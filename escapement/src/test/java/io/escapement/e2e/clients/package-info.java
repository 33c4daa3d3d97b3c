/** Kafka clients of other makers, used as their documentation shows and with their defaults. */
@NullMarked
package io.escapement.e2e.clients;

import org.jspecify.annotations.NullMarked;
