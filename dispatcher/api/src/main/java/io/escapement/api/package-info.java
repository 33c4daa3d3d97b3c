/**
 * Public API. Implement {@link io.escapement.api.TaskHandler} to do work in the ledger's database,
 * or {@link io.escapement.api.Channel} to call an external system.
 */
@NullMarked
package io.escapement.api;

import org.jspecify.annotations.NullMarked;
