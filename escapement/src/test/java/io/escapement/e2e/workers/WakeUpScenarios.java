package io.escapement.e2e.workers;

import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.clients.Tool;
import io.escapement.embedded.JavaProcess;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestPgBouncer;
import io.escapement.tasks.JdbcTasks;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * How notifications wake a library. Nothing is timed: polls are an hour apart, and no ingest runs,
 * so only a wake-up can explain progress.
 */
abstract class WakeUpScenarios extends HandlerFaultScenarios {

  static final Map<String, Object> RARE_POLLS = Map.of("poll", 3600);

  private static final String LISTENERS =
      """
      select pid from pg_stat_activity
      where datname = current_database() and application_name = 'escapement-listener'""";

  /** Then no trigger runs at the commit, so the transaction sends no wake-ups. */
  private static final String SILENTLY = "set constraints all immediate;";

  WakeUpScenarios(Library library) {
    super(library);
  }

  @Test
  void aCommitWakesAWorkerThatAdmitsItsTaskButARollbackOrASilentCommitDoesNot() throws Exception {
    Tool worker = listeningWorker(RARE_POLLS);
    try (Connection connection = LoginSession.connect(db, LOGIN)) {
      connection.setAutoCommit(false);
      JdbcTasks.builder("Shop App").build().on(connection).schedule(new Job(1, ""), id(1));
      connection.rollback();
    }
    enqueueSilently(2);
    enqueue(3);
    assertOneEffectEach(1);
    assertThat(effects()).containsExactly("3/1");
    assertThat(db.column("select event_id from escapement.enqueued")).containsExactly("job/2");
    stop(worker);
    awaitListeners(0);
  }

  @Test
  void tasksThatAreDueNowOrLaterWakeAWorkerButNotThoseOfAnotherQueue() throws Exception {
    listeningWorker(RARE_POLLS);
    awaitNextReport(); // after the fetch that follows a new connection
    scheduleSilently(1);
    db.execute(
        "notify escapement_tasks, 'other'; notify escapement_tasks, 'shop-app 1:1:1:999999'");
    awaitNextReport();
    assertThat(db.column("select state from escapement.task")).containsExactly("SCHEDULED");
    db.execute("notify escapement_tasks, 'shop-app'");
    assertOneEffectEach(1);

    java().schedule(new Job(2, ""), id(2).in(Duration.ofMillis(300)));
    admit();
    assertOneEffectEach(2);

    db.execute("update escapement.kind set backoff_base = '300 ms'");
    java().schedule(new Job(3, "throw"), id(3));
    assertOneEffectEach(3);
    assertThat(effects()).contains("3/2");
  }

  @Test
  void aWorkerFetchesAgainWhenARateLimitHasRoom() throws Exception {
    listeningWorker(RARE_POLLS);
    db.execute("select escapement.set_dispatch_limit('kind', 'job', null, 1, '300 ms')");
    for (int job = 1; job <= 3; job++) {
      enqueueSilently(job);
    }
    admit();
    assertOneEffectEach(3);
  }

  @Test
  void forgedWakeUpsDoNoHarmAndAFloodOfThemCausesFewFetches() throws Exception {
    db.execute(
        """
        create sequence shop.fetches;
        alter function escapement.internal_report_worker rename to report_worker;
        create function escapement.internal_report_worker(text, text, text[], boolean) returns int[]
        language sql security definer
        as $$ select nextval('shop.fetches'); select escapement.report_worker($1, $2, $3, $4) $$""");
    Tool worker = listeningWorker(RARE_POLLS);
    db.execute(
        """
        select pg_notify(channel, payload)
        from unnest('{escapement_requests, escapement_tasks}'::text[]) channel, unnest(array[
          '', ' ', 'é %s', '0 shop-app', '-1 shop-app', '1);select(1/0 shop-app', '٣ shop-app',
          repeat('9', 19) || ' shop-app', E'1\\n shop-app', 'shop-app :', 'shop-app 1:1:1:-5 x  NaN',
          'shop-app 1:1:1:' || repeat('9', 7000)]) payload""");

    long startNanos = System.nanoTime();
    long before = db.number("select nextval('shop.fetches')");
    flood("escapement_tasks", "shop-app");
    long fetches = db.number("select nextval('shop.fetches')") - before;
    assertThat(fetches)
        .isLessThan(20 + Duration.ofNanos(System.nanoTime() - startNanos).toMillis() / 10);

    enqueue(1);
    assertOneEffectEach(1);
    stop(worker);
    assertThat(Files.readString(worker.err())).doesNotContain("failed", "polls");
  }

  @Test
  void aListenerBacksOffFromAReadOnlyServerAndThenFetchesWhatItHasMissed() throws Exception {
    Tool worker = listeningWorker(RARE_POLLS);
    String sessions = "select sessions from pg_stat_database where datname = current_database()";
    long before = db.number(sessions);
    // As on a standby. The worker's other session stays writable.
    db.execute("alter role shop set default_transaction_read_only = on");
    try {
      db.execute("select pg_terminate_backend(pid) from (" + LISTENERS + ") listener");
      await().during(Duration.ofSeconds(1)).until(() -> db.number(sessions) > before);
      assertThat(db.number(sessions) - before).isLessThan(20);
      scheduleSilently(1);
    } finally {
      db.execute("alter role shop reset default_transaction_read_only");
    }
    assertOneEffectEach(1);
    awaitListeners(1);
    enqueue(2);
    assertOneEffectEach(2);
    assertThat(Files.readString(worker.err())).containsOnlyOnce("polls until it can listen");
  }

  @Test
  void aListenerThatGetsNoAnswerIsReplaced() throws Exception {
    Tool worker = listeningWorker(Map.of("poll", 3600, "heartbeat", 0.3));
    long silent = Long.parseLong(awaitListeners(1).getFirst());
    JavaProcess.signal("STOP", silent);
    try {
      scheduleSilently(1);
      assertOneEffectEach(1);
      awaitLog(worker, "the server doesn't answer");
    } finally {
      JavaProcess.signal("CONT", silent);
    }
    assertThat(awaitListeners(1)).doesNotContain("" + silent);
    awaitLog(worker, "listens for wake-ups again");
  }

  @Test
  void theServerEndsTheListenerOfAFrozenWorker() throws Exception {
    Tool worker = listeningWorker(Map.of("poll", 3600, "heartbeat", 0.3));
    JavaProcess.signal("STOP", worker.process().pid());
    awaitListeners(0);
    scheduleSilently(1);
    JavaProcess.signal("CONT", worker.process().pid());
    assertOneEffectEach(1);
    awaitListeners(1);
  }

  @Test
  void aDirectUrlWithoutAServerStopsNoWork() throws Exception {
    String nowhere = url().replace(address, "127.0.0.1:" + TestPorts.free());
    Tool worker = worker(Map.of("direct", nowhere));
    awaitLog(worker, "polls until it can listen");
    schedule(1, 1, "");
    assertOneEffectEach(1);
    stop(worker);
  }

  @Test
  void behindAPoolerItListensOnlyAtTheDirectUrl() throws Exception {
    String direct = url();
    try (TestPgBouncer pooler =
        TestPgBouncer.inFrontOf(db.config())
            .login(LOGIN, LOGIN)
            .set("default_pool_size", "1")
            .start()) {
      address = "127.0.0.1:" + pooler.port();
      Tool polling = worker();
      awaitLog(polling, "polls behind a pooler");
      Tool waiting = startCalls(Map.of(), "'wait', 1, 0.1", "'wait', 1, 120");
      await().until(waiting::lines, lines -> !lines.isEmpty());
      schedule(1, 1, "");
      assertThat(waiting.finish()).contains("\"n\"");
      stop(polling);
      assertThat(Files.readString(polling.err())).containsOnlyOnce("polls");
      assertThat(sessionBehind(pooler)).isEqualTo("0 channels, timeout 0");

      Tool listening = listeningWorker(Map.of("poll", 3600, "direct", direct));
      enqueue(2);
      assertOneEffectEach(2);
      stop(listening);
      assertThat(Files.readString(listening.err())).doesNotContain("polls");
    }
  }

  private String sessionBehind(TestPgBouncer pooler) throws SQLException {
    String url = pooler.jdbcUrl(db.column("select current_database()").getFirst());
    try (Connection connection = DriverManager.getConnection(url, LOGIN, LOGIN);
        Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery(
                """
                select count(*) || ' channels, timeout ' || current_setting('idle_session_timeout')
                from pg_listening_channels()""")) {
      assertThat(row.next()).isTrue();
      return row.getString(1);
    }
  }

  @Test
  void waitersShareAListenerThatWakesEachAtTheEndOfItsTask() throws Exception {
    call("'declare'");
    schedule(1, 3, "");
    Tool waiters = startCalls(RARE_POLLS, "'wait for each', [1, 2, 3]");
    awaitListeners(1);
    awaitPollOfListeningWaiter();

    notifyOfEnds(true);
    java().cancel(Job.class, 1);
    awaitLine(waiters, "1");
    notifyOfEnds(false);
    java().cancel(Job.class, 2);
    db.execute("notify escapement_ends; notify escapement_ends, 'é 00000000  **'");
    notifyOfEnds(true);
    java().cancel(Job.class, 3);
    awaitLine(waiters, "3");
    assertThat(waiters.lines()).containsExactly("1", "3");
    awaitListeners(1);

    db.execute("notify escapement_ends, '*'");
    assertThat(waiters.finish().lines()).containsExactly("1", "3", "2", "null");
  }

  @Test
  void aWaiterPollsRarelyInAFloodAndGetsTheResultOfAWorker() throws Exception {
    db.execute(
        """
        create sequence shop.polls;
        alter function escapement.task_result rename to result;
        create function escapement.task_result(text, text, text, interval default null)
        returns table (state text, result bytea, failure text) language sql security definer
        as $$ select nextval('shop.polls'); select * from escapement.result($1, $2, $3, $4) $$""");
    notifyOfEnds(true);
    worker();
    Tool waiter = startCalls(RARE_POLLS, "'wait', 1, 3600");
    awaitListeners(2);
    flood("escapement_ends", "*");
    assertThat(db.number("select nextval('shop.polls')")).isLessThan(20);
    schedule(1, 1, "");
    assertThat(waiter.finish()).contains("\"n\"");
  }

  @Test
  void theListenerOfWaitersEndsWhenNobodyWaits() throws Exception {
    call("'declare'");
    schedule(1, 1, "");
    notifyOfEnds(true);
    Tool waiter = startCalls(Map.of("heartbeat", 0.3), "'wait', 1, 3600", "'channels'", "'hold'");
    awaitListeners(1);
    java().cancel(Job.class, 1);
    awaitListeners(0);
    openGate();
    assertThat(waiter.finish().lines().skip(1)).containsExactly("0", "null");
  }

  private Tool listeningWorker(Map<String, Object> settings) throws Exception {
    Tool worker = worker(settings);
    awaitListeners(1);
    return worker;
  }

  /** Waits until there are so many listeners, and all of them listen. Returns their processes. */
  List<String> awaitListeners(int count) {
    String listening = LISTENERS + " and state = 'idle' and query !~ '^$|pg_backend_pid'";
    return await(count + " listeners")
        .until(
            () -> db.column(listening),
            found -> found.size() == count && found.equals(db.column(LISTENERS)));
  }

  void awaitPollOfListeningWaiter() {
    await().until(() -> db.number("select last_value from escapement.awaited_at") > 1);
  }

  /** Replaces the note of a poll, which lasts only two seconds. */
  void notifyOfEnds(boolean notify) {
    db.execute(
        "create or replace function escapement.ends_are_awaited() returns boolean return "
            + notify);
  }

  /** A worker reports with a fetch every two seconds. */
  private void awaitNextReport() {
    String seen = "select seen_at from escapement.process";
    List<String> before = db.column(seen);
    await().until(() -> db.column(seen), now -> !now.equals(before));
  }

  private void enqueue(int job) {
    java().schedule(new Job(job, ""), id(job));
  }

  private void enqueueSilently(int job) {
    db.execute(
        SILENTLY
            + """
            select escapement.schedule_task('/shop-app', 'job/%d', 'job', '{"n": %1$d, "action": ""}', 'default')"""
                .formatted(job));
  }

  private void scheduleSilently(int job) {
    enqueueSilently(job);
    db.execute(
        SILENTLY
            + "select escapement.decide_enqueued(null, false, 256) from generate_series(1, 3)");
  }

  /** Sends 500 notifications, about a millisecond apart. */
  private void flood(String channel, String payload) {
    db.execute(
        """
        do $$ begin
          for i in 1 .. 500 loop
            perform pg_notify('%s', '%s'), pg_sleep(0.0005);
            commit;
          end loop;
        end $$"""
            .formatted(channel, payload));
  }
}
