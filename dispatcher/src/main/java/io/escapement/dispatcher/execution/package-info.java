/** Internal. Claims due tasks, runs them, renews their leases and records the results. */
@NullMarked
package io.escapement.dispatcher.execution;

import org.jspecify.annotations.NullMarked;
