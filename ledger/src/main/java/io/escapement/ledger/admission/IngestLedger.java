package io.escapement.ledger.admission;

import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.Role;
import io.escapement.ledger.Sql;
import io.escapement.ledger.wake.WakeUpSender;
import io.escapement.ledger.wake.WakeUps;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides the records of requests topics. */
public final class IngestLedger extends Ledger {

  private record Row(String decision, @Nullable String reason) {}

  /**
   * The result of {@link #decideEnqueued}.
   *
   * @param more whether the call's limit was reached
   * @param snapshot lets the next call skip earlier commits; null if it must read all requests
   */
  public record Enqueued(int seen, boolean more, @Nullable String snapshot) {}

  /**
   * What a call has fired.
   *
   * @param fired the number of requests that it has enqueued
   * @param waitMicros until the next call has work; null if none is in sight
   */
  public record Firing(int fired, @Nullable Long waitMicros) {}

  /** Which periodic calls may have work; see {@code internal_ingest_work}. */
  public record Work(boolean requests, boolean schedules, boolean behind, boolean commands) {}

  private static final Logger LOG = LoggerFactory.getLogger(IngestLedger.class);

  private static final String FENCED = "fenced";
  private static final String HELD = "held";

  private static final String ADMIT = "escapement.admit(" + AdmitParameters.SQL + ", p_defer => ";

  private final ClaimedAdmission claimed = new ClaimedAdmission(sql);
  private volatile @Nullable WakeUps wakeUps;
  private volatile Runnable onRecords = () -> {};

  public IngestLedger(LedgerConfig config) {
    super(config, Role.INGEST);
  }

  public IngestLedger(LedgerConfig config, MeterRegistry registry) {
    super(config, Role.INGEST, registry);
  }

  /** For tests, which wrap the pool of a role. */
  public IngestLedger(DataSource source) {
    super(source);
  }

  /**
   * Decides every submission of a batch and moves the positions, in one transaction. After an
   * exception, read the positions again to learn whether it was committed.
   */
  public Admission admit(AdmissionBatch batch) {
    return admit(batch, false);
  }

  /** With {@code defer}, late requests wait until the caller releases them: {@link #catchUp}. */
  public Admission admit(AdmissionBatch batch, boolean defer) {
    String call = "select decision, reason from " + ADMIT + defer + ")";
    Object[] arguments = AdmitParameters.arguments(batch);
    List<Row> rows =
        wakeUps()
            .flatMap(process -> claimed.offer(process, batch, Row.class, call, arguments))
            .orElseGet(() -> announcing(() -> sql.list(Row.class, call, arguments)));
    onRecords.run();
    if (!rows.isEmpty() && rows.get(0).decision().equals(FENCED)) {
      List<PartitionKey> fenced = new ArrayList<>();
      for (Row row : rows) {
        int index = Integer.parseInt(String.valueOf(row.reason())) - 1;
        fenced.add(batch.positions().get(index).partition());
      }
      return new Admission.Fenced(fenced);
    }
    if (rows.size() != batch.submissions().size()) {
      throw new LedgerException(
          "admit: " + batch.submissions().size() + " records but " + rows.size() + " decisions");
    }
    return decided(batch, rows);
  }

  /**
   * From now on, admissions send their wake-ups after their commits, and first to this process.
   * Small ones are offered to its dispatchers.
   */
  public void announceTo(WakeUps process) {
    wakeUps = process;
  }

  /** Those of {@link #announceTo}. */
  public Optional<WakeUps> wakeUps() {
    return Optional.ofNullable(wakeUps);
  }

  /** Runs an action after each batch of records and each command. */
  public void afterRecords(Runnable action) {
    onRecords = action;
  }

  private <T> T announcing(Supplier<T> admission) {
    WakeUps local = wakeUps;
    if (local == null) {
      return admission.get();
    }
    StringBuilder taken = new StringBuilder();
    T result = Sql.takingWakeUps(taken::append, admission);
    if (!taken.isEmpty()) {
      local.deliver(taken.toString());
      try {
        sql.one(String.class, WakeUpSender.SEND, taken.toString());
      } catch (LedgerException e) {
        LOG.debug("wake-ups were not sent", e);
      }
    }
    return result;
  }

  /**
   * Decides requests that applications have enqueued.
   *
   * @param since the snapshot of the last call; null for all requests
   * @param waiting decides those that wait for room instead, as far as there is room now
   */
  public Enqueued decideEnqueued(@Nullable String since, boolean waiting, int limit) {
    return announcing(
        () ->
            sql.one(
                Enqueued.class,
                "select seen, more, snapshot from escapement.decide_enqueued(nullif(?, ''), ?, ?)",
                Objects.requireNonNullElse(since, ""),
                waiting,
                limit));
  }

  /** {@code since} is as in {@link #decideEnqueued}. */
  public Work work(@Nullable String since) {
    return sql.one(
        Work.class,
        "select * from escapement.internal_ingest_work(nullif(?, ''))",
        Objects.requireNonNullElse(since, ""));
  }

  /** Enqueues the due occurrences of at most {@code limit} schedules. Safe to repeat. */
  public Firing fireSchedules(int limit) {
    return sql.one(
        Firing.class, "select fired, wait_micros from escapement.fire_schedules(?)", limit);
  }

  public CatchUpCalls catchUp() {
    return new CatchUpCalls(sql);
  }

  /**
   * Admits a plain request of a kind and rolls it back.
   *
   * @throws LedgerException if the ledger can't store even that
   */
  public void probe(String kind) {
    sql.list(String.class, "select escapement.probe(?)", kind);
  }

  private static Admission.Decided decided(AdmissionBatch batch, List<Row> rows) {
    List<Admission.Decided.One> decisions = new ArrayList<>(rows.size());
    Map<Integer, Admission.Decided.Held> held = new LinkedHashMap<>();
    for (int i = 0; i < rows.size(); i++) {
      Row row = rows.get(i);
      if (row.decision().equals(HELD)) {
        Submission submission = batch.submissions().get(i);
        // Only the first held record of a partition has a reason.
        held.computeIfAbsent(
            submission.positionIndex(),
            index ->
                new Admission.Decided.Held(
                    index, submission.offset(), Decision.of(String.valueOf(row.reason()))));
      } else {
        decisions.add(new Admission.Decided.One(Decision.of(row.decision()), row.reason()));
      }
    }
    return new Admission.Decided(decisions, List.copyOf(held.values()));
  }

  static @Nullable Long micros(@Nullable Instant instant) {
    return instant == null ? null : ChronoUnit.MICROS.between(Instant.EPOCH, instant);
  }

  /**
   * Executes a command that an application has sent to a requests topic. If its task is locked, the
   * command is stored for {@link #catchUp}.
   *
   * @param tenant whose topic it is, and whose requests it may concern; null for the shared topic
   */
  public CommandAnswer command(CommandRecord commandRecord, @Nullable String tenant) {
    CommandAnswer answer = CommandCall.execute(sql, commandRecord, tenant);
    onRecords.run();
    return answer;
  }
}
