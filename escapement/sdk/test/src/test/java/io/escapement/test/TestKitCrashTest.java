package io.escapement.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.OnlyWithChaos;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@OnlyWithChaos
class TestKitCrashTest {

  private static final String DATABASES_AND_SLOTS =
      """
      select string_agg(name, ' ' order by name)
      from (select datname from pg_database union all select slot_name from pg_replication_slots
            union all select rolname from pg_roles) n (name)
      """;

  /** The embedded servers of one JVM are the given servers of another. */
  @Test
  void killedTestsLeaveNothingBehindAndSpareTheWorkOfOthersOnGivenServers() throws Exception {
    Path data;
    try (ApplicationJvm owner = ApplicationJvm.start();
        Admin kafka = Admin.create(Map.of("bootstrap.servers", owner.kafka()))) {
      assertThat(owner.receipt()).isEqualTo("Accepted");
      data = Path.of(sql(owner, "show data_directory")).getParent();
      createSuperuserWithPassword(owner);
      sql(owner, "select escapement.enqueue('/other', '1', 'kit.test', '{}', 'north')");
      await().until(() -> sql(owner, "select count(*) from escapement.outstanding").equals("1"));
      String databases = sql(owner, DATABASES_AND_SLOTS);
      Set<String> topics = kafka.listTopics().names().get();

      try (JavaProcess refused = ApplicationJvm.launch(given(owner, "wrong"))) {
        assertThat(refused.awaitLine(line -> line.contains("Escapement did not start")))
            .contains("password authentication failed", "ledger.password");
      }
      try (ApplicationJvm guest = ApplicationJvm.start(given(owner, "top secret"))) {
        assertThat(guest.receipt()).isEqualTo("Accepted");
        assertThat(sql(owner, DATABASES_AND_SLOTS)).contains(guest.prefix() + " " + guest.prefix());
        assertThat(kafka.listTopics().names().get()).contains(guest.prefix() + ".requests");

        sql(owner, "create role " + guest.prefix() + "_shop");
        guest.process().kill();

        await().until(() -> sql(owner, DATABASES_AND_SLOTS), databases::equals);
        await()
            .untilAsserted(
                () ->
                    assertThat(kafka.listTopics().names().get())
                        .containsAll(topics)
                        .noneMatch(topic -> topic.contains(guest.prefix())));
      }
      assertThat(sql(owner, "select count(*) from escapement.outstanding")).isEqualTo("1");
      assertThat(data).exists();
      owner.process().kill();
    }
    await().until(() -> Files.notExists(data));
  }

  private static void createSuperuserWithPassword(ApplicationJvm owner) throws Exception {
    sql(owner, "create role guest superuser login password 'top secret'");
    Path rules = Path.of(sql(owner, "show hba_file"));
    Files.writeString(rules, "host all guest all scram-sha-256\n" + Files.readString(rules));
    sql(owner, "select pg_reload_conf()");
  }

  private static String[] given(ApplicationJvm owner, String password) {
    return new String[] {
      "servers=given",
      "ledger.url=" + owner.jdbcUrl(),
      "ledger.user=guest",
      "ledger.password=" + password,
      "kafka.bootstrap-servers=" + owner.kafka()
    };
  }

  private static String sql(ApplicationJvm owner, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(owner.jdbcUrl(), "postgres", "");
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
      ResultSet rows = statement.getResultSet();
      return rows != null && rows.next() ? rows.getString(1) : "";
    }
  }
}
