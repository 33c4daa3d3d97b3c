package io.escapement.tasks;

/** What a schedule does with an occurrence while the previous one is outstanding. */
public enum Overlap {
  /** Skips and counts it. */
  SKIP,
  /** Runs it too. */
  ALLOW
}
