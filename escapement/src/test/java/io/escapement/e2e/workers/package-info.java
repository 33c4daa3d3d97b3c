/** The Python and Node libraries, installed outside the checkout as their users install them. */
@NullMarked
package io.escapement.e2e.workers;

import org.jspecify.annotations.NullMarked;
