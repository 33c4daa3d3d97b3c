/** Public API. Starts a dispatcher, in the command line's process or in an application. */
@NullMarked
package io.escapement.runtime;

import org.jspecify.annotations.NullMarked;
