package io.escapement.relay.recovery;

/**
 * Offsets of one partition.
 *
 * @param to exclusive
 */
public record OffsetRange(long from, long to) {

  boolean contains(long offset) {
    return from <= offset && offset < to;
  }
}
