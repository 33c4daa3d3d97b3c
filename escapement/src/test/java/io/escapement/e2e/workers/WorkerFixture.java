package io.escapement.e2e.workers;

import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.e2e.clients.Tool;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.ScratchDirectory;
import io.escapement.ledger.TestLedger;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/** A server, a new ledger for each test, a Java application, and a library's workers. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class WorkerFixture {

  /** A job's first handler does {@code action} after its writes; "until stopped" applies to all. */
  @TaskKind("job")
  record Job(int n, String action) {}

  static final ObjectMapper JSON = new ObjectMapper();
  static final String LOGIN = "shop";

  private final Library library;
  private final @Nullable String release;
  private final List<Tool> started = new ArrayList<>();
  private Path data;
  private EmbeddedDatabase server;
  private Path program;
  private Path directory;
  private Connection application;

  TestLedger db;

  /** Where programs connect. */
  String address;

  /** Without a release, the library is that of this checkout. */
  WorkerFixture(Library library, @Nullable String release) {
    this.library = library;
    this.release = release;
  }

  /** Whether Python's handler is a coroutine. */
  boolean usesAsyncio() {
    return false;
  }

  @BeforeAll
  void installAndStart() throws Exception {
    program =
        release == null
            ? library.conformanceProgram(library.project())
            : library.conformanceProgram(release);
    data = ScratchDirectory.create("postgres").deleteAtExit().resolve("data");
    server = MigratedServer.start(data, TestPorts.free(), Map.of());
  }

  @BeforeEach
  void createLedger() throws SQLException {
    directory = ScratchDirectory.create("worker").deleteAtExit();
    address = "127.0.0.1:" + server.port();
    db = TestLedger.createOn(server);
    db.execute(
        """
        select escapement.setup_application('shop', p_application => 'Shop App');
        create table shop.effect (n int, attempt int,
          idle_timeout text default current_setting('idle_in_transaction_session_timeout'));
        create table shop.account as select n, 0 as runs from generate_series(1, 500) n;
        grant all on shop.effect, shop.account to shop""");
    application = LoginSession.connect(db, LOGIN);
  }

  @AfterEach
  void audit() throws SQLException {
    started.forEach(Tool::close);
    started.clear();
    application.close();
    assertThat(db.column("select a::text from escapement.audit() a")).isEmpty();
    db.close();
  }

  @AfterAll
  void stop() throws IOException {
    if (server != null) {
      server.close();
    }
  }

  /** Kills PostgreSQL, and starts it again after a step. */
  void restartServer(Runnable meanwhile) throws Exception {
    MigratedServer.kill(server, data);
    meanwhile.run();
    server = MigratedServer.start(data, Integer.parseInt(address.split(":", -1)[1]), Map.of());
  }

  /** The Java application's calls, with autocommit. */
  Tasks java() {
    return JdbcTasks.builder("Shop App").build().on(application);
  }

  /** Lets the Java application schedule jobs, and admits them. */
  void schedule(int from, int to, String action) {
    Tasks tasks = java();
    for (int n = from; n <= to; n++) {
      tasks.schedule(new Job(n, action), id(n));
    }
    admit();
  }

  /** What ingest does. */
  void admit() {
    db.execute("select escapement.decide_enqueued(null, false, 256) from generate_series(1, 3)");
  }

  Tool worker() throws IOException {
    return worker(Map.of());
  }

  /** Returns when it has declared its kind. Times are in seconds. */
  Tool worker(Map<String, Object> settings) throws IOException {
    Tool worker = start(program, url(), settings);
    awaitLog(worker, " runs job");
    return worker;
  }

  /** The answers of a program that makes calls on one connection, as JSON. */
  List<String> call(String... calls) throws Exception {
    return callWith(program, calls);
  }

  List<String> callWith(Path other, String... calls) throws Exception {
    List<String> answers = new ArrayList<>();
    for (String line : startCalls(other, Map.of(), calls).finish().lines().toList()) {
      answers.add(JSON.readTree(line).toString().replace('"', '\''));
    }
    return answers;
  }

  /** Starts such a program, and does not wait for it. */
  Tool startCalls(Map<String, Object> settings, String... calls) throws IOException {
    return startCalls(program, settings, calls);
  }

  private Tool startCalls(Path script, Map<String, Object> settings, String... calls)
      throws IOException {
    Map<String, Object> all = new HashMap<>(settings);
    all.put("calls", JSON.readTree(("[[" + String.join("], [", calls) + "]]").replace('\'', '"')));
    return start(script, url(), all);
  }

  Tool start(String url) throws IOException {
    return start(program, url, Map.of());
  }

  private Tool start(Path script, String url, Map<String, Object> settings) throws IOException {
    Map<String, Object> all =
        new HashMap<>(Map.of("lease", 600, "timeout", 600, "concurrency", 4, "grace", 600));
    all.put("asyncio", usesAsyncio());
    all.putAll(settings);
    return closedAfterTest(library.start(script, directory, url, JSON.writeValueAsString(all)));
  }

  Tool closedAfterTest(Tool tool) {
    started.add(tool);
    return tool;
  }

  String url() {
    String database = db.column("select current_database()").getFirst();
    return "postgresql://%s:%1$s@%s/%s".formatted(LOGIN, address, database);
  }

  /** Lets handlers return that were told to hold. */
  void openGate() throws IOException {
    Files.createFile(directory.resolve("gate"));
  }

  static void awaitLine(Tool tool, String line) {
    await(line).until(tool::lines, lines -> lines.contains(line));
  }

  static void awaitLog(Tool tool, String text) {
    await(text)
        .until(
            () -> {
              tool.lines(); // fails if it has ended
              return Files.readString(tool.err());
            },
            log -> log.contains(text));
  }

  void awaitTasks(String state, long count) {
    String sql = "select count(*) from escapement.task where state = '" + state + "'";
    await(sql).until(() -> db.number(sql), found -> found == count);
  }

  /** The committed rows of all handlers, as job/attempt. */
  List<String> effects() {
    return db.column("select n || '/' || attempt from shop.effect order by n, attempt");
  }

  List<String> outcomes() {
    return db.column("select outcome from escapement.attempt order by task_id, number");
  }

  void assertOneEffectEach(int jobs) {
    awaitTasks("DONE", jobs);
    assertThat(db.column("select count(*) || ' of ' || count(distinct n) from shop.effect"))
        .containsExactly(jobs + " of " + jobs);
  }
}
