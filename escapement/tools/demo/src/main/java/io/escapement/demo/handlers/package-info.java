/** Internal. The demo's handlers, as examples. */
@NullMarked
package io.escapement.demo.handlers;

import org.jspecify.annotations.NullMarked;
