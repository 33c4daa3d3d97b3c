package com.example.plain;

import static io.escapement.tasks.TaskOptions.id;
import static java.time.Duration.ofDays;

import io.escapement.config.Config;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.runtime.DispatcherStarter;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.TaskKind;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;

/** A program without Spring, which ends a trial after two weeks. The bookings don't need it. */
final class Trials {

  @TaskKind("newsletter.end-trial")
  record EndTrial(String address) {}

  private final JdbcTasks tasks = JdbcTasks.builder("newsletter").build();

  Dispatcher start(Config config) {
    return DispatcherStarter.start(
        config, List.of(tasks.handler(EndTrial.class, this::end)), List.of());
  }

  /** The subscriber and the timer are committed with the connection's transaction. */
  void begin(Connection connection, String address) throws SQLException {
    update(connection, "insert into subscriber values (?, true)", address);
    tasks.on(connection).schedule(new EndTrial(address), id(address).in(ofDays(14)));
  }

  private void end(EndTrial task, Connection connection) throws SQLException {
    update(connection, "update subscriber set active = false where address = ?", task.address());
  }

  private static void update(Connection connection, String sql, String address)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.setString(1, address);
      statement.executeUpdate();
    }
  }
}
