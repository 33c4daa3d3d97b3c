/** Reads the files that people write, as their editors save them. */
@NullMarked
package io.escapement.text;

import org.jspecify.annotations.NullMarked;
