/** Internal. The steps of a dispatcher's start. */
@NullMarked
package io.escapement.startup;

import org.jspecify.annotations.NullMarked;
