/**
 * A scriptable stub of an HTTP provider, for tests, the demo and trying out channel definitions. It
 * needs only the JDK and Jackson.
 */
@NullMarked
package io.escapement.embedded.stub;

import org.jspecify.annotations.NullMarked;
