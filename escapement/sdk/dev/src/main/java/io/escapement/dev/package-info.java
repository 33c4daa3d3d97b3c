/**
 * Starts Escapement's servers for an application in development. Its Java types are internal; the
 * test kit shares some.
 */
@NullMarked
package io.escapement.dev;

import org.jspecify.annotations.NullMarked;
