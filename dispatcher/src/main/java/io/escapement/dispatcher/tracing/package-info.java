/** Internal. Carries the trace and MDC entries from the caller of a task to its attempts. */
@NullMarked
package io.escapement.dispatcher.tracing;

import org.jspecify.annotations.NullMarked;
