package io.escapement.ledger.application;

/**
 * When a schedule makes tasks, and for whom.
 *
 * @param overlap SKIP or ALLOW
 * @param missed LATEST, NONE or ALL
 */
public record ScheduleDeclaration(
    ScheduleTimes times, String overlap, String missed, String tenant) {

  /** Declaring it deletes the schedule. */
  public static final ScheduleDeclaration NONE =
      new ScheduleDeclaration(
          new ScheduleTimes(null, null, null, null), "SKIP", "LATEST", "default");
}
