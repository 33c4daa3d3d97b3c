package io.escapement.bench;

import io.escapement.bench.sql.BenchDatabase;
import io.escapement.bench.sql.BenchSql;
import java.util.Map;

/**
 * Claims and completes jobs on a table with five columns. Each job adds a row to another table.
 *
 * @param all jobs, with those of the warm-up
 */
record MinimalLoop(BenchRun run, int warmUp, int all, int valueBytes) {

  static final String NAME = "minimal loop";

  private static final int BATCH = 500;

  /** As many as a dispatcher has. */
  private static final int SESSIONS = 2;

  double perSecond() {
    try (BenchInstance instance = run.instance(Map.of())) {
      BenchDatabase database = instance.database();
      database.createPeerJobs(all, valueBytes);
      database.vacuum();
      for (int session = 0; session < SESSIONS; session++) {
        Thread.ofPlatform().daemon().start(() -> drain(database));
      }
      return instance
          .follow("all jobs of the " + NAME, database::effectsBegun, all)
          .perSecond(warmUp, all);
    }
  }

  private static void drain(BenchDatabase database) {
    try (BenchSql sql = database.connect()) {
      while (sql.drain("peer_claim", "peer_complete", BATCH) > 0) {}
    }
  }
}
