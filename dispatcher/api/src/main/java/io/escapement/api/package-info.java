/**
 * The interfaces that users implement: {@link io.escapement.api.TaskHandler} does work in the
 * ledger's database, {@link io.escapement.api.Channel} calls an external system.
 */
@NullMarked
package io.escapement.api;

import org.jspecify.annotations.NullMarked;
