package io.escapement.e2e.production;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.TestCertificates;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A host with PostgreSQL: a port, and data that can be replaced. With certificates, the server
 * accepts only TLS and SCRAM. Without, it trusts everybody and does not sync its files. Its
 * administrator works with PostgreSQL's own tools.
 */
final class PostgresServer implements AutoCloseable {

  static final String DATABASE = "escapement";

  private static final String ADMINISTRATOR = "postgres";
  private static final int NOBODY = 65_534;

  private final int port = TestPorts.free();
  private final Path programs;
  private final Path home;
  private final Path log;
  private final Path authority;
  private final boolean secured;
  private int copies;
  private @Nullable Process postmaster;
  private @Nullable Connection queries;

  PostgresServer(Path programs, Path home, Path log, @Nullable TestCertificates tls)
      throws IOException {
    this.programs = programs;
    this.home = giveToServer(Files.createDirectory(home));
    this.log = log;
    authority = file("ca.pem");
    secured = tls != null;
    if (secured) {
      write("ca.pem", Files.readString(tls.authority()));
      write("server.pem", Files.readString(tls.certificate()));
      write("server.key", Files.readString(tls.key()));
    }
  }

  /** Also that of its slot, while it is a standby. */
  String name() {
    return home.getFileName().toString();
  }

  /** A place that PostgreSQL's programs can write to. */
  Path file(String name) {
    return home.resolve(name);
  }

  int port() {
    return port;
  }

  /** Starts with an empty cluster. */
  void startEmpty() throws Exception {
    copies++;
    Path password = write("password", Manual.password(ADMINISTRATOR));
    run(
        "initdb",
        "-D",
        data(),
        "-U",
        ADMINISTRATOR,
        "--pwfile",
        password,
        "--no-sync",
        "--no-locale");
    Files.writeString(
        data().resolve("pg_hba.conf"),
        (secured
                ? "hostssl %s all 127.0.0.1/32 scram-sha-256%n"
                : "host %s all 127.0.0.1/32 trust%n")
            .repeat(2)
            .formatted("all", "replication"));
    Files.writeString(
        data().resolve("postgresql.conf"),
        """
        listen_addresses = '127.0.0.1'
        unix_socket_directories = ''
        # A killed server would leave the default kind behind.
        dynamic_shared_memory_type = mmap
        ssl = %1$s
        fsync = %1$s
        ssl_cert_file = '../server.pem'
        ssl_key_file = '../server.key'
        wal_level = logical
        max_slot_wal_keep_size = 1GB
        max_connections = 200
        log_line_prefix = '%%m %%u '
        """
            .formatted(secured),
        APPEND);
    start();
  }

  /** Starts with a new copy of the primary, as the standby of {@code docs/guides/failover.md}. */
  void startAsStandby(PostgresServer primary) throws Exception {
    copies++;
    primary.psql("postgres", Manual.standbySlotSql(name()));
    String source =
        "host=127.0.0.1 port=%d dbname=%s application_name=%s sslmode=%s sslrootcert=%s"
            .formatted(primary.port, DATABASE, name(), sslMode(), authority);
    run("pg_basebackup", "-d", source, "-D", data(), "-R", "-S", name(), "-c", "fast", "-N");
    Files.writeString(
        data().resolve("postgresql.auto.conf"),
        "hot_standby_feedback = on\nsync_replication_slots = on\n",
        APPEND);
    start();
  }

  /** Changes settings with {@code alter system}, and reloads them. */
  void set(Map<String, String> settings) throws Exception {
    StringBuilder script = new StringBuilder();
    settings.forEach(
        (name, value) -> script.append("alter system set %s = '%s';".formatted(name, value)));
    psql("postgres", script + "select pg_reload_conf();");
  }

  /** Runs a script as the administrator, and stops at its first error. */
  String psql(String database, String script) throws Exception {
    return psql(port, ADMINISTRATOR, database, script);
  }

  /** Runs a script on a port of this machine. */
  String psql(int serverPort, String user, String database, String script) throws Exception {
    ProcessBuilder psql =
        command("psql", "-X", "-q", "-A", "-t", "-v", "ON_ERROR_STOP=1", database);
    logIn(psql, serverPort, user);
    return run(psql, script);
  }

  /** Runs one of PostgreSQL's programs as the administrator of this server; returns its output. */
  String run(String program, Object... arguments) throws Exception {
    return run(command(program, arguments), "");
  }

  /** The first column of a query in the ledger's database, read as the administrator. */
  synchronized List<String> column(String query) throws SQLException {
    if (queries == null) {
      queries = connect(DATABASE);
    }
    try (Statement statement = queries.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    }
  }

  /** Waits until a query finds a row. */
  void awaitRow(String query) {
    await(query).until(() -> !column(query).isEmpty());
  }

  /** {@code kill -9} of all its processes. */
  synchronized void kill() throws SQLException {
    if (postmaster != null) {
      // Stopped first, so that it starts no process that is not in the list.
      JavaProcess.signal("STOP", postmaster.pid());
      List<ProcessHandle> children = postmaster.descendants().toList();
      children.forEach(ProcessHandle::destroyForcibly);
      postmaster.destroyForcibly().onExit().join();
      // A new server refuses to start while one of them has the old shared memory.
      await().until(() -> children.stream().noneMatch(child -> child.info().command().isPresent()));
      postmaster = null;
    }
    if (queries != null) {
      queries.close();
      queries = null;
    }
  }

  @Override
  public void close() throws SQLException {
    kill();
  }

  /** Starts with the data that it has. */
  void start() throws IOException {
    Process started =
        command("postgres", "-D", data(), "-p", port)
            .redirectOutput(Redirect.appendTo(log.toFile()))
            .start();
    postmaster = started;
    Orphans.prevent(started.toHandle());
    await("PostgreSQL; see " + log)
        .failFast(() -> !started.isAlive())
        .ignoreExceptionsInstanceOf(SQLException.class)
        .untilAsserted(() -> connect("postgres").close());
  }

  private Connection connect(String database) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/%s?sslmode=%s&sslrootcert=%s"
            .formatted(port, database, sslMode(), authority),
        ADMINISTRATOR,
        Manual.password(ADMINISTRATOR));
  }

  private ProcessBuilder command(String program, Object... arguments) {
    List<String> command = new ArrayList<>();
    if (ServerPrograms.ROOT) {
      command.addAll(
          List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
    }
    command.add(programs.resolve(program).toString());
    for (Object argument : arguments) {
      command.add(argument.toString());
    }
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(home.toFile()).redirectErrorStream(true);
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("PG"));
    environment.put("HOME", home.toString());
    environment.put("LC_ALL", "C");
    environment.put("PGHOST", "127.0.0.1");
    environment.put("PGSSLMODE", sslMode());
    environment.put("PGSSLROOTCERT", authority.toString());
    logIn(builder, port, ADMINISTRATOR);
    return builder;
  }

  private static void logIn(ProcessBuilder command, int port, String user) {
    command.environment().put("PGPORT", Integer.toString(port));
    command.environment().put("PGUSER", user);
    command.environment().put("PGPASSWORD", Manual.password(user));
  }

  private static String run(ProcessBuilder command, String input) throws Exception {
    Process process = command.start();
    Orphans.prevent(process.toHandle());
    try (OutputStream in = process.getOutputStream()) {
      in.write(input.getBytes(UTF_8));
    }
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s: %s", command.command(), output).isZero();
    return output;
  }

  private String sslMode() {
    return secured ? "verify-full" : "disable";
  }

  private Path data() {
    return home.resolve("data-" + copies);
  }

  private Path write(String name, String text) throws IOException {
    Path file = Files.writeString(home.resolve(name), text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    return giveToServer(file);
  }

  private static Path giveToServer(Path path) throws IOException {
    return ServerPrograms.ROOT ? Files.setAttribute(path, "unix:uid", NOBODY) : path;
  }
}
