/** Internal. What the console's templates show, and how it is worded. */
@NullMarked
package io.escapement.console.view;

import org.jspecify.annotations.NullMarked;
