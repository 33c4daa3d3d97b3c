package io.escapement.ledger.application;

/**
 * A queue in which tasks of a kind can wait.
 *
 * @param current whether new tasks go there
 * @param retired whether the kind takes no new tasks
 */
public record KindQueue(String kind, String queue, boolean current, boolean retired) {}
