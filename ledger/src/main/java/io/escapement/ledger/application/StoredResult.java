package io.escapement.ledger.application;

import org.jspecify.annotations.Nullable;

/**
 * An answer of {@code task_result}.
 *
 * @param state as in {@code find_task}, but PARKED for an unknown call that waits for an operator
 * @param result null unless the task is done and has one
 * @param failure the detail of the last failed attempt
 */
public record StoredResult(String state, byte @Nullable [] result, @Nullable String failure) {}
