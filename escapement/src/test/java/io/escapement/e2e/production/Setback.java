package io.escapement.e2e.production;

import java.sql.SQLException;
import java.time.Instant;
import java.util.Set;

/**
 * The older state that the database went back to, by a restore or an asynchronous failover. What it
 * lacks is done again, and nothing else.
 *
 * @param at after the last work on the lost state, and before the first on the older one
 * @param decided the ids of the requests that the older state has accepted
 * @param done the ids of the requests that the older state has completed and finalized
 */
record Setback(Instant at, Set<String> decided, Set<String> done) {

  /** Read it while no server takes writes. */
  static Setback to(PostgresServer older) throws SQLException {
    String requests = "select event_id from escapement.requests";
    String finalized = " and (task, attempt) in (select task, number from escapement.attempts)";
    return new Setback(
        Instant.now(),
        Set.copyOf(older.column(requests + " where state <> 'UNDECIDED'")),
        Set.copyOf(older.column(requests + " where state = 'DONE'" + finalized)));
  }
}
