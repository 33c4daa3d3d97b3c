package io.escapement.tasks;

import io.escapement.ledger.Limits;
import io.escapement.ledger.application.ScheduleCalls;
import io.escapement.ledger.application.ScheduleDeclaration;
import io.escapement.ledger.application.ScheduleKey;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * {@link Schedules} on borrowed connections. Instants need no {@link TimeShift}: schedules have a
 * clock of their own, which tests move.
 */
final class ConnectionSchedules implements Schedules {

  private static final String NOT_FOUND = "NOT_FOUND";

  private interface KeyedCall<R> {
    R on(Connection connection, ScheduleKey key) throws SQLException;
  }

  private final JdbcTasks application;
  private final ConnectionLender lender;

  ConnectionSchedules(JdbcTasks application, ConnectionLender lender) {
    this.application = application;
    this.lender = lender;
  }

  @Override
  public ScheduleChange define(String name, Record task, Recurrence recurrence) {
    DeclaredKind<?> kind = application.kind(task.getClass());
    String json = new String(kind.write(task, lender), StandardCharsets.UTF_8);
    ScheduleDeclaration schedule = recurrence.declaration(application.currentTenant());
    return ScheduleChange.valueOf(
        call(
            "define",
            name,
            (on, key) ->
                ScheduleCalls.define(on, key, kind.name(), json, recurrence.key, schedule)));
  }

  @Override
  public boolean pause(String name) {
    return !call("pause", name, ScheduleCalls::pause).equals(NOT_FOUND);
  }

  @Override
  public boolean resume(String name) {
    return !call("resume", name, ScheduleCalls::resume).equals(NOT_FOUND);
  }

  @Override
  public boolean runNow(String name) {
    return call("run", name, ScheduleCalls::run).equals("ENQUEUED");
  }

  @Override
  public boolean delete(String name) {
    return !call("delete", name, ScheduleCalls::delete).equals(NOT_FOUND);
  }

  @Override
  public Optional<ScheduleStatus> find(String name) {
    return call("find", name, ScheduleCalls::find).map(stored -> new ScheduleStatus(name, stored));
  }

  @Override
  public List<Instant> preview(Recurrence recurrence, int count) {
    return times(recurrence, null, count);
  }

  @Override
  public List<Instant> preview(Recurrence recurrence, Instant after, int count) {
    return times(recurrence, after, count);
  }

  private List<Instant> times(Recurrence recurrence, @Nullable Instant after, int count) {
    return BorrowedCall.run(
        lender,
        "preview a schedule",
        on -> ScheduleCalls.preview(on, recurrence.times, after, count));
  }

  private <R> R call(String verb, String name, KeyedCall<R> call) {
    // A declared schedule has the name of its kind.
    ScheduleKey key =
        new ScheduleKey(
            application.source(), Arguments.text("schedule's name", name, Limits.KIND_BYTES));
    return BorrowedCall.run(lender, verb + " the schedule " + name, on -> call.on(on, key));
  }
}
