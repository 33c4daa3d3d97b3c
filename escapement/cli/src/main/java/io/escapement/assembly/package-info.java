/** Internal. Creates the parts from the settings and runs them. */
@NullMarked
package io.escapement.assembly;

import org.jspecify.annotations.NullMarked;
