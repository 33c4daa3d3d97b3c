/**
 * Internal. Fits Escapement into an application: its connection settings, its log and its class
 * path.
 */
@NullMarked
package io.escapement.boot;

import org.jspecify.annotations.NullMarked;
