/**
 * Public API. Tasks as records: schedule, cancel, reschedule and find them in your own
 * transactions, and handle them. Start with {@link io.escapement.tasks.Tasks}; without Spring,
 * {@link io.escapement.tasks.JdbcTasks} creates it.
 */
@NullMarked
package io.escapement.tasks;

import org.jspecify.annotations.NullMarked;
