/** Public API. Settings: their definitions, loading and validation. */
@NullMarked
package io.escapement.config;

import org.jspecify.annotations.NullMarked;
