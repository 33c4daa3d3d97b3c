/** Internal. The commands {@code demo} and {@code up}. */
@NullMarked
package io.escapement.demo;

import org.jspecify.annotations.NullMarked;
