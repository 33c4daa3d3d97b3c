package io.escapement.e2e.production;

import static io.escapement.e2e.production.PostgresServer.DATABASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.CloseAll;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.TestCertificates;
import io.escapement.ledger.TestPgBouncer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Two PostgreSQL hosts that take turns as the primary, and a PgBouncer in front of the primary. The
 * methods are an operator's steps from {@code docs/guides/failover.md}.
 */
final class FailoverPair implements AutoCloseable {

  private static final String POOL_ADMINISTRATOR = "pooler";

  private final @Nullable TestCertificates tls;
  private final List<PostgresServer> hosts;
  private volatile PostgresServer primary;
  private @Nullable TestPgBouncer pooler;
  private final int poolerPort = TestPorts.free();

  FailoverPair(Path programs, Path data, Path logs, @Nullable TestCertificates tls)
      throws IOException {
    this.tls = tls;
    hosts =
        List.of(
            new PostgresServer(programs, data.resolve("db_a"), logs.resolve("db_a.log"), tls),
            new PostgresServer(programs, data.resolve("db_b"), logs.resolve("db_b.log"), tls));
    primary = hosts.getFirst();
  }

  /** Starts an empty primary, and PgBouncer for these logins. */
  void start(List<String> logins) throws Exception {
    primary.startEmpty();
    TestPgBouncer.Builder builder =
        TestPgBouncer.builder()
            .database(DATABASE, backend(primary))
            .login(POOL_ADMINISTRATOR, Manual.password(POOL_ADMINISTRATOR))
            .set("admin_users", POOL_ADMINISTRATOR)
            .set("listen_port", Integer.toString(poolerPort))
            .set("server_login_retry", "1");
    if (tls == null) {
      builder.set("auth_type", "trust");
    } else {
      builder
          .set("client_tls_sslmode", "require")
          .set("client_tls_cert_file", tls.certificate().toString())
          .set("client_tls_key_file", tls.key().toString())
          .set("server_tls_sslmode", "verify-full")
          .set("server_tls_ca_file", tls.authority().toString());
    }
    logins.forEach(login -> builder.login(login, Manual.password(login)));
    pooler = builder.start();
    Orphans.prevent(pooler.process());
  }

  PostgresServer primary() {
    return primary;
  }

  /** The other host, whether or not a standby runs there. */
  PostgresServer standby() {
    return hosts.get(1 - hosts.indexOf(primary));
  }

  /** Both hosts, for a JDBC URL. */
  String addresses() {
    return "127.0.0.1:%d,127.0.0.1:%d".formatted(hosts.get(0).port(), hosts.get(1).port());
  }

  String pooledUrl() {
    return "jdbc:postgresql://127.0.0.1:%d/%s?%s"
        .formatted(poolerPort, DATABASE, tls == null ? "sslmode=disable" : tls.urlParameters());
  }

  /** Waits until it has a usable copy of the relay's slot, which takes some load. */
  void addStandby(boolean synchronous) throws Exception {
    addStandbyWithoutSlot(synchronous);
    await("the standby's copy of the relay's slot")
        .pollInterval(Duration.ofMillis(500))
        .until(
            () -> {
              // A slot moves on at these records, which the server writes only every 15 seconds.
              primary.column("select pg_log_standby_snapshot()");
              return !standby().column(Manual.readySlotQuery()).isEmpty();
            });
  }

  /** For a ledger without a relay. */
  void addStandbyWithoutSlot(boolean synchronous) throws Exception {
    String name = standby().name();
    standby().startAsStandby(primary);
    if (synchronous) {
      primary.set(Map.of("synchronous_standby_names", name, "synchronized_standby_slots", name));
    }
    primary.awaitRow(
        ("select 1 from pg_stat_replication"
                + " where application_name = '%s' and state = 'streaming' and sync_state = '%s'")
            .formatted(name, synchronous ? "sync" : "async"));
  }

  /** The standby gets nothing more. */
  void cutReplication() throws Exception {
    standby().set(Map.of("primary_conninfo", ""));
    standby().awaitRow("select 1 where not exists (select from pg_stat_wal_receiver)");
  }

  /** The primary must have ended. */
  void promote() throws Exception {
    assertThat(standby().column("select pg_promote()")).containsExactly("t");
    standby().psql("postgres", Manual.afterPromotionSql());
    useOtherHost();
  }

  void dump() throws Exception {
    for (String program : List.of("pg_dumpall", "pg_dump")) {
      primary.run(
          program,
          Manual.arguments(program).stream()
              .map(word -> word.contains(".") ? standby().file(word) : word)
              .toArray());
    }
  }

  /** Restores the dump to a new server on the other host. */
  void restore() throws Exception {
    standby().startEmpty();
    for (String program : List.of("psql", "pg_restore")) {
      standby().run(program, Manual.arguments(program).toArray());
    }
  }

  /** Edits PgBouncer's file and reloads it. */
  void useOtherHost() throws Exception {
    Path file =
        pooler("show config;")
            .lines()
            .filter(line -> line.startsWith("conffile|"))
            .map(line -> Path.of(line.split("\\|", -1)[1]))
            .findFirst()
            .orElseThrow();
    Files.writeString(file, Files.readString(file).replace(backend(primary), backend(standby())));
    pooler("reload;");
    primary = standby();
  }

  @Override
  public void close() throws IOException {
    try {
      CloseAll.of(pooler, hosts.get(0), hosts.get(1));
    } catch (Exception e) {
      throw new IOException(e);
    }
  }

  private String pooler(String command) throws Exception {
    return primary.psql(poolerPort, POOL_ADMINISTRATOR, "pgbouncer", command);
  }

  private static String backend(PostgresServer server) {
    return "host=127.0.0.1 port=" + server.port();
  }
}
