/** Internal. The {@code bench} commands. */
@NullMarked
package io.escapement.bench;

import org.jspecify.annotations.NullMarked;
