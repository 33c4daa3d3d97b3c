package io.escapement.ledger.dispatch;

/** A kind and a channel. One tenant's tasks of a route are a lane. */
public record Route(String kind, String channel) {}
