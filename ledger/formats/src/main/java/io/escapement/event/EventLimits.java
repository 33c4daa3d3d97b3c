package io.escapement.event;

/** The limits of a record's value, for everything that sends or reads one. */
public final class EventLimits {

  /** The highest payload limit that a ledger can have. Its own limit is usually lower. */
  public static final int MAX_BYTES = 10 << 20;

  /** Levels of objects and arrays in a JSON event, including the event itself. */
  public static final int MAX_DEPTH = 1_000;

  private EventLimits() {}
}
