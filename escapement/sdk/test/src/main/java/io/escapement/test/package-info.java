/** Public API. Support for the tests of applications. */
@NullMarked
package io.escapement.test;

import org.jspecify.annotations.NullMarked;
