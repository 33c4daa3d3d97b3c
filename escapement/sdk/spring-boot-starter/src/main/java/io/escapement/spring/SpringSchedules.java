package io.escapement.spring;

import io.escapement.tasks.Recurrence;
import io.escapement.tasks.ScheduleChange;
import io.escapement.tasks.ScheduleStatus;
import io.escapement.tasks.Schedules;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** {@link Schedules} in the caller's Spring transaction. */
final class SpringSchedules implements Schedules {

  private final ApplicationTasks application;
  private final JoinedCalls calls;

  SpringSchedules(ApplicationTasks application) {
    this.application = application;
    this.calls = new JoinedCalls(application);
  }

  @Override
  public ScheduleChange define(String name, Record task, Recurrence recurrence) {
    return calls.runWithKind(
        task.getClass(),
        connection -> application.jdbc().schedules(connection).define(name, task, recurrence));
  }

  @Override
  public boolean pause(String name) {
    return call(schedules -> schedules.pause(name));
  }

  @Override
  public boolean resume(String name) {
    return call(schedules -> schedules.resume(name));
  }

  @Override
  public boolean runNow(String name) {
    return call(schedules -> schedules.runNow(name));
  }

  @Override
  public boolean delete(String name) {
    return call(schedules -> schedules.delete(name));
  }

  @Override
  public Optional<ScheduleStatus> find(String name) {
    return call(schedules -> schedules.find(name));
  }

  @Override
  public List<Instant> preview(Recurrence recurrence, int count) {
    return call(schedules -> schedules.preview(recurrence, count));
  }

  @Override
  public List<Instant> preview(Recurrence recurrence, Instant after, int count) {
    return call(schedules -> schedules.preview(recurrence, after, count));
  }

  private <R> R call(Function<Schedules, R> call) {
    return calls.run(connection -> call.apply(application.jdbc().schedules(connection)));
  }
}
