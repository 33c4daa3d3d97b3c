/** Internal. Publishes records to users' topics; see docs/internals/publishing.md. */
@NullMarked
package io.escapement.dispatcher.kafka;

import org.jspecify.annotations.NullMarked;
