/** Internal. The web console for operators. */
@NullMarked
package io.escapement.console;

import org.jspecify.annotations.NullMarked;
