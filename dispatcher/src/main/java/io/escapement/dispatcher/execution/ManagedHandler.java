package io.escapement.dispatcher.execution;

import io.escapement.ledger.dispatch.TransactionRunner;

/**
 * Marks a transactional handler that runs in a transaction of the application instead of on a
 * connection of the dispatcher. The application's login must be a member of {@code
 * escapement_dispatcher}.
 */
public interface ManagedHandler {
  TransactionRunner transactions();
}
