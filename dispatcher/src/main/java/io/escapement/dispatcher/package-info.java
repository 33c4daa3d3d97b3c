/**
 * Internal. Finds due tasks, runs them and records the results. {@code Dispatcher}, {@code
 * DispatcherConfig}, {@code DispatcherException}, {@code DispatcherStats}, {@code Channels} and
 * {@code Handlers} are public, as are the deprecated types in escapement-compat.
 */
@NullMarked
package io.escapement.dispatcher;

import org.jspecify.annotations.NullMarked;
