package com.example.plain;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.config.Config;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.test.EscapementExtension;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TrialsTest {

  @RegisterExtension
  static final EscapementExtension escapement = EscapementExtension.withSql("/setup.sql");

  @Test
  void aTrialEndsAfterTwoWeeks() throws SQLException {
    Config config =
        Config.of(
            Map.of(
                "ledger.url", escapement.jdbcUrl(),
                "ledger.user", "newsletter",
                "ledger.password", "secret",
                "kafka.bootstrap-servers", escapement.bootstrapServers(),
                "topics.prefix", escapement.topicsPrefix()));
    Trials trials = new Trials();
    try (Dispatcher dispatcher = trials.start(config);
        Connection connection =
            DriverManager.getConnection(escapement.jdbcUrl(), "newsletter", "secret")) {
      connection.setAutoCommit(false);
      trials.begin(connection, "anna@example.com");
      connection.commit();

      escapement.advance(Duration.ofDays(13));
      assertThat(isActive(connection)).isTrue();
      escapement.advance(Duration.ofDays(1));
      assertThat(isActive(connection)).isFalse();
    }
  }

  private static boolean isActive(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("select active from subscriber")) {
      assertThat(row.next()).isTrue();
      return row.getBoolean(1);
    }
  }
}
