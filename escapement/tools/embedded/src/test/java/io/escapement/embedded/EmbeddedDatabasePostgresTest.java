package io.escapement.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class EmbeddedDatabasePostgresTest {

  @Test
  void theDatabaseSpeaksLogicalReplication() throws Exception {
    try (EmbeddedDatabase database = EmbeddedDatabase.start();
        Connection connection =
            DriverManager.getConnection(database.jdbcUrl("postgres"), "postgres", "postgres");
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("show wal_level")) {
      assertThat(row.next()).isTrue();
      assertThat(row.getString(1)).isEqualTo("logical");
    }
  }
}
