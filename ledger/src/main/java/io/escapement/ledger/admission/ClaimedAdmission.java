package io.escapement.ledger.admission;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Prelude;
import io.escapement.ledger.Sql;
import io.escapement.ledger.SqlArguments;
import io.escapement.ledger.wake.WakeUps;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets an idle dispatcher of this process decide a few records that are due, in the transaction
 * that claims their tasks. Thread-safe.
 */
final class ClaimedAdmission {
  private static final int MOST_RECORDS = 8;

  /** The pause grows with failures in a row, as when the login lacks ingest's role. */
  private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(10).toNanos();

  private static final long LONGEST_PAUSE_NANOS = Duration.ofMinutes(5).toNanos();

  /** The dispatcher must not wait for a lock. {@code write_outbox} explains the second one. */
  private static final String SETTINGS =
      "set_config('lock_timeout', '5ms', true), set_config('escapement.admitted', '{}', true)";

  private final Sql sql;
  private volatile long resumeNanos = System.nanoTime();
  private volatile long pauseNanos;

  ClaimedAdmission(Sql sql) {
    this.sql = sql;
  }

  /**
   * Returns the rows of the call; empty if the caller must make it itself.
   *
   * @throws LedgerException if the call may or may not have been committed
   */
  <T> Optional<List<T>> offer(
      WakeUps process, AdmissionBatch batch, Class<T> type, String call, Object[] arguments) {
    Set<String> kinds = dueKinds(batch);
    if (kinds.isEmpty() || System.nanoTime() - resumeNanos < 0) {
      return Optional.empty();
    }
    Call<T> offered = new Call<>(sql.settingsAnd(SETTINGS) + call + "; ", type, arguments);
    if (process.offer(kinds, offered)) {
      long pause =
          offered.rows != null
              ? 0
              : Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
      pauseNanos = pause;
      resumeNanos = System.nanoTime() + pause;
      if (offered.rows == null && !offered.refused) {
        throw new LedgerException("admit: the dispatcher that made the call has no answer");
      }
    }
    return Optional.ofNullable(offered.rows);
  }

  /** Empty unless the batch is small, and has only requests that are due. */
  private static Set<String> dueKinds(AdmissionBatch batch) {
    if (batch.submissions().size() > MOST_RECORDS) {
      return Set.of();
    }
    Set<String> kinds = new HashSet<>();
    for (Submission one : batch.submissions()) {
      if (!(one instanceof Submission.Request request)
          || (request.dueAt() != null && request.dueAt().isAfter(request.issuedAt()))) {
        return Set.of();
      }
      kinds.add(request.kind());
    }
    return kinds;
  }

  private static final class Call<T> implements Prelude {
    private final String statements;
    private final Class<T> type;
    private final Object[] arguments;
    private volatile @Nullable List<T> rows;
    private volatile boolean refused;

    Call(String statements, Class<T> type, Object[] arguments) {
      this.statements = statements;
      this.type = type;
      this.arguments = arguments;
    }

    @Override
    public String statements() {
      return statements;
    }

    @Override
    public int bind(PreparedStatement statement) throws SQLException {
      return SqlArguments.bindAll(statement, 0, arguments);
    }

    @Override
    public void committed(List<ResultSet> results) throws SQLException {
      rows = Sql.read(type, results.get(1));
    }

    @Override
    public void rolledBack() {
      refused = true;
    }
  }
}
