/** Internal. Checks whether the servers and settings allow the parts to work. */
@NullMarked
package io.escapement.doctor;

import org.jspecify.annotations.NullMarked;
