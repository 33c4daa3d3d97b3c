package io.escapement.ledger.application;

/** The identity of a schedule. */
public record ScheduleKey(String source, String name) {}
