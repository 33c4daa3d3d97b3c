/**
 * Internal. Adapts the interfaces of release 0.1.0 to the current dispatcher. Their package {@code
 * io.escapement.dispatcher} is shared with the dispatcher's jar, so this jar belongs on the class
 * path, not on the module path.
 */
@NullMarked
package io.escapement.compat;

import org.jspecify.annotations.NullMarked;
