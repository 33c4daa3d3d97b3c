/** Internal. Reads text files in the encodings that editors write. */
@NullMarked
package io.escapement.text;

import org.jspecify.annotations.NullMarked;
