package io.escapement.ingest;

import io.escapement.ingest.decide.IngestStats;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.ProcessReporter;
import io.escapement.ledger.wake.WakeUp;
import io.escapement.ledger.wake.WakeUps;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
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
  private static final String WATCH = "job-watch";
  private static final String THREAD = "escapement-jobs";

  private final IngestLedger ledger;
  private final EnqueuedRequests enqueued;
  private final JobWatch watch;
  private final Loops loops;
  private final Map<String, Loop.Body> jobs = new HashMap<>();
  private final Set<String> catchUpJobs = new HashSet<>();
  private final Map<String, Loop> running = new ConcurrentHashMap<>();
  private @Nullable Loop reporter;
  private Optional<Runnable> unsubscribe = Optional.empty();

  LedgerJobs(
      IngestLedger ledger, int batch, IngestStats stats, Loops loops, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.loops = loops;
    BooleanSupplier listening = () -> ledger.wakeUps().map(WakeUps::isListening).orElse(false);
    this.enqueued = new EnqueuedRequests(ledger, batch, listening, nanoClock);
    this.watch = new JobWatch(ledger, enqueued, this::wakeFor, listening, nanoClock);
    jobs.put(ENQUEUED, enqueued);
    jobs.put(SCHEDULES, new DueSchedules(ledger, batch, () -> wake(ENQUEUED)));
    jobs.put(STORED_COMMANDS, new StoredCommands(ledger.catchUp(), stats));
    jobs.put(WATCH, watch);
  }

  /** Adds a job that is woken while a partition is behind. Call it before {@link #start}. */
  void addCatchUp(String name, Loop.Body job) {
    jobs.put(name, job);
    catchUpJobs.add(name);
  }

  void start(Supplier<ProcessReport> report) {
    jobs.forEach(
        (job, body) -> {
          String name = "escapement-" + job;
          // Admissions wait for locks, and the jobs that catch up wait for Kafka.
          boolean waits = job.equals(ENQUEUED) || catchUpJobs.contains(job);
          running.put(job, loops.startOn(waits ? name : THREAD, Duration.ZERO, name, body));
        });
    ledger.afterRecords(this::noteActivity);
    unsubscribe = ledger.wakeUps().map(process -> process.subscribe((line, own) -> receive(line)));
    reporter = ProcessReporter.startOn(THREAD, loops, ledger, "ingest", report);
  }

  private boolean receive(String line) {
    switch (WakeUp.parse(line)) {
      case WakeUp.Requests requests -> {
        if (enqueued.woken(!requests.queues().isEmpty())) {
          wake(ENQUEUED);
        }
        noteActivity();
      }
      case WakeUp.Listening _ -> wake(WATCH);
      case WakeUp.Tasks _, WakeUp.Ends _, WakeUp.Unknown _ -> {}
    }
    return false;
  }

  private void noteActivity() {
    if (watch.noteActivity()) {
      wake(WATCH);
    }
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
    unsubscribe.ifPresent(Runnable::run);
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
