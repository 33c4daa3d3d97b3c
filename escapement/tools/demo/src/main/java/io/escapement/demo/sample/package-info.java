/** Internal. The traffic of {@code up --sample}, and what handles it. */
@NullMarked
package io.escapement.demo.sample;

import org.jspecify.annotations.NullMarked;
