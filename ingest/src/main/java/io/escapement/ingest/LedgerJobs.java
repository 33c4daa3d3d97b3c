package io.escapement.ingest;

import io.escapement.ingest.decide.IngestStats;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.ProcessReporter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The jobs of ingest that need only the ledger: they decide enqueued requests, fire schedules,
 * execute stored commands and report the process. {@link JobWatch} wakes them.
 */
final class LedgerJobs implements AutoCloseable {

  private static final String ENQUEUED = "enqueued";
  private static final String SCHEDULES = "schedules";
  private static final String STORED_COMMANDS = "stored-commands";

  private final IngestLedger ledger;
  private final Loops loops;
  private final Map<String, Loop.Body> jobs = new HashMap<>();
  private final Set<String> catchUpJobs = new HashSet<>();
  private final Map<String, Loop> running = new ConcurrentHashMap<>();
  private @Nullable Loop reporter;

  LedgerJobs(
      IngestLedger ledger, int batch, IngestStats stats, Loops loops, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.loops = loops;
    EnqueuedRequests enqueued = new EnqueuedRequests(ledger, batch, nanoClock);
    jobs.put(ENQUEUED, enqueued);
    jobs.put(SCHEDULES, new DueSchedules(ledger, batch, () -> wake(ENQUEUED)));
    jobs.put(STORED_COMMANDS, new StoredCommands(ledger.catchUp(), stats));
    jobs.put("job-watch", new JobWatch(ledger, enqueued, this::wakeFor));
  }

  /** Adds a job that is woken while a partition is behind. Call it before {@link #start}. */
  void addCatchUp(String name, Loop.Body job) {
    jobs.put(name, job);
    catchUpJobs.add(name);
  }

  void start(Supplier<ProcessReport> report) {
    jobs.forEach((job, body) -> running.put(job, loops.start("escapement-" + job, body)));
    reporter = ProcessReporter.start(loops, ledger, "ingest", report);
  }

  private void wakeFor(IngestLedger.Work work) {
    if (work.requests()) {
      wake(ENQUEUED);
    }
    if (work.schedules()) {
      wake(SCHEDULES);
    }
    if (work.behind()) {
      catchUpJobs.forEach(this::wake);
    }
    if (work.commands()) {
      wake(STORED_COMMANDS);
    }
  }

  /** A job that fails keeps its backoff. */
  private void wake(String job) {
    Loop loop = running.get(job);
    if (loop != null && loop.failuresInRow() == 0) {
      loop.runSoon();
    }
  }

  boolean cantDecideEnqueued() {
    Loop enqueued = running.get(ENQUEUED);
    return enqueued != null && enqueued.failuresInRow() > 0;
  }

  /** Lets the jobs end, without waiting for them. */
  void stop() {
    running.values().forEach(Loop::stop);
  }

  /** Waits for the jobs, and reports that the process has stopped. */
  @Override
  public void close() {
    stop();
    running.values().forEach(Loop::close);
    if (reporter != null) {
      reporter.close();
    }
  }
}
