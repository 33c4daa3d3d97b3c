package io.escapement.tasks;

import java.time.Duration;

/** For tests that let time pass by moving the ledger's due times instead of its clock. */
@FunctionalInterface
public interface TimeShift {

  /**
   * How far the application's clock is ahead of the database's. It is subtracted from the instants
   * that callers pass, and added to those that they get.
   */
  Duration ahead();
}
