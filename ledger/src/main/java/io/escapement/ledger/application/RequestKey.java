package io.escapement.ledger.application;

/** The identity of a request, and the kind that the caller expects it to have. */
public record RequestKey(String source, String eventId, String kind) {}
