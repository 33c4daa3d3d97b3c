package io.escapement.bench;

import java.util.Locale;

/** A pipeline that reads the requests topic, writes an application's row, and sends an outcome. */
enum PipelineSide {
  /** {@code escapement server}. */
  SERVER,
  /** The same with a transaction for each task. */
  SINGLE,
  /** Ingest, the relay and a dispatcher in a process each. */
  SEPARATE,
  /** A Kafka consumer and db-scheduler. */
  ALTERNATIVE,
  /** A Kafka consumer that writes the rows itself. */
  FLOOR,
  /** Separate processes of a {@link ReleasedVersion}. */
  RELEASED;

  boolean isThisVersion() {
    return this == SERVER || this == SINGLE || this == SEPARATE;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
