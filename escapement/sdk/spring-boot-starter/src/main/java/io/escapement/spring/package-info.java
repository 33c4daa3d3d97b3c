/** Public API. Auto-configuration for Spring Boot. */
@NullMarked
package io.escapement.spring;

import org.jspecify.annotations.NullMarked;
