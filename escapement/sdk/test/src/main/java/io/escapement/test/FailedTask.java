package io.escapement.test;

/** A task that is quarantined, has failed permanently or has expired. */
public final class FailedTask {

  private final String kind;
  private final String id;
  private final boolean quarantined;
  private final String lastFailure;

  FailedTask(String kind, String id, boolean quarantined, String lastFailure) {
    this.kind = kind;
    this.id = id;
    this.quarantined = quarantined;
    this.lastFailure = lastFailure;
  }

  /** The name of its kind. */
  public String kind() {
    return kind;
  }

  /** The id with which it was scheduled. */
  public String id() {
    return id;
  }

  /** False if it has failed permanently or has expired. */
  public boolean isQuarantined() {
    return quarantined;
  }

  /**
   * Why its last failed attempt failed; empty if it has none, as after an operator's quarantine.
   */
  public String lastFailure() {
    return lastFailure;
  }

  @Override
  public String toString() {
    return "%s/%s %s%s"
        .formatted(
            kind,
            id,
            quarantined ? "is quarantined" : "has failed",
            lastFailure.isEmpty() ? "" : ": " + lastFailure);
  }
}
