package io.escapement.ledger;

import static io.escapement.ledger.dispatch.DueClaims.claimDue;

import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.WorkFilter;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Measures what the indexes for the console's lists cost dispatch. Two ledgers on one server, one
 * of them without these indexes, claim and complete the same tasks in many short turns, so that the
 * machine's changing speed affects both alike. Prints the ratios of their times.
 */
public final class ListIndexBench {

  private static final int WARM_UP = 40;
  private static final int ROUNDS = 200;

  private static final class Side implements AutoCloseable {
    private final TestLedger db = TestLedger.create();
    private final IngestLedger ingest = db.ingest();
    private final DispatchLedger worker = db.dispatcher();
    private int requests;

    /** The nanoseconds in which so many tasks are claimed at once and completed in groups. */
    long round(int tasks, int group, int tenants) {
      db.submit(
          ingest,
          IntStream.range(0, tasks)
              .mapToObj(
                  i ->
                      Requests.request("b" + requests++)
                          .tenant("t" + i % tenants)
                          .offset(i)
                          .build())
              .toArray(Submission.Request[]::new));
      long begun = System.nanoTime();
      List<Observation> seen =
          claimDue(worker, "b/" + begun, "default", WorkFilter.ANY, tasks).stream()
              .map(answer -> completion(((ClaimAnswer.Claimed) answer).lease()))
              .toList();
      for (int from = 0; from < tasks; from += group) {
        worker.attempts().observe(seen.subList(from, from + group));
      }
      worker.applyDeltas();
      return System.nanoTime() - begun;
    }

    private static Observation completion(ClaimedTask task) {
      return Observation.completed(task.task(), task.attempt(), new byte[] {1});
    }

    @Override
    public void close() {
      db.drop();
    }
  }

  private ListIndexBench() {}

  public static void main(String[] args) {
    compare(500, 500, 10);
    compare(40, 1, 10);
  }

  private static void compare(int tasks, int group, int tenants) {
    try (Side with = new Side();
        Side without = new Side()) {
      without.db.execute(
          "drop index escapement.task_troubled_by_kind, escapement.task_troubled_by_tenant");
      double[] ratios = new double[ROUNDS];
      for (int round = -WARM_UP; round < ROUNDS; round++) {
        boolean withFirst = round % 2 == 0;
        double first = (withFirst ? with : without).round(tasks, group, tenants);
        double second = (withFirst ? without : with).round(tasks, group, tenants);
        ratios[Math.max(0, round)] = withFirst ? first / second : second / first;
      }
      Arrays.sort(ratios);
      System.out.printf(
          Locale.ROOT,
          "completions of %d, %d tenants: %.3f times the time without the indexes; quartiles %.3f and %.3f%n",
          group,
          tenants,
          ratios[ROUNDS / 2],
          ratios[ROUNDS / 4],
          ratios[3 * ROUNDS / 4]);
    }
  }
}
