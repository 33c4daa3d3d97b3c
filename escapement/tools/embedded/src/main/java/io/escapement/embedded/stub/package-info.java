/**
 * Internal. A scriptable stub of an HTTP provider that needs only the JDK and Jackson. {@code
 * StubProvider}, {@code StubProcess}, {@code StubScript} and {@code StubCounts} are public.
 */
@NullMarked
package io.escapement.embedded.stub;

import org.jspecify.annotations.NullMarked;
