/** Internal. Starts Escapement's servers for an application in development. */
@NullMarked
package io.escapement.dev;

import org.jspecify.annotations.NullMarked;
