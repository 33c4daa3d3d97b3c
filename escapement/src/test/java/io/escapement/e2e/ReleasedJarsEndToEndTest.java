package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One dispatcher of the slim distribution runs jars of the first two releases. */
@Tag("long")
@Order(5)
class ReleasedJarsEndToEndTest {

  private static final String FIRST = "74d842f";
  private static final String SECOND = "6ea6960";
  private static final String EVENT = "{ \"own\": 1.50, \"data\": \"hello\" }";

  /** Kind, subject, and a pattern for the start of the task's attempts. */
  private static final List<String[]> CASES =
      """
      effect done COMPLETED
      effect empty (COMPLETED|FAILED)
      effect failed FAILED why
      effect poisoned POISONED why
      effect null FAILED
      effect throws FAILED java.io.IOException: why
      transactional done COMPLETED
      transactional failed FAILED why
      transactional throws FAILED java.io.IOException: why
      call done ACCEPTED north
      call replayed ACCEPTED_REPLAY message
      call refused REFUSED why
      call unauthorized REFUSED why
      call rejected REJECTED why
      call doubted UNCLEAR why; QUERY_FAILED why
      call timeout TIMEOUT why; QUERY_FOUND true PT1M
      call broken IO_ERROR why; QUERY_NOT_FOUND
      call unclear UNCLEAR why; QUERY_FAILED why
      call null IO_ERROR [^;]*; QUERY_FAILED
      call error IO_ERROR java.lang.AssertionError: why
      call throws IO_ERROR java.io.IOException: why; QUERY_FAILED java.io.IOException: why
      """
          .lines()
          .map(line -> line.split(" ", 3))
          .toList();

  @TempDir private static Path scratch;
  private static TestServers servers;
  private static Pipeline pipeline;
  private static Distribution.Result run;

  @BeforeAll
  static void runAllCases() throws Exception {
    Path first =
        ReleasedJar.build(
            scratch,
            FIRST,
            "io.escapement.dispatcher",
            "task.contentType(), new String(task.value())");
    Path second = ReleasedJar.build(scratch, SECOND, "io.escapement.api", "task.text()");
    servers = TestServers.start();
    pipeline = Pipeline.create(servers, "jars", scratch);
    pipeline.execute(
        "create table public.written (id text, role text); grant insert on public.written to escapement_dispatcher");
    submit(FIRST);
    submit(SECOND);
    pipeline
        .distribution()
        .with("ESCAPEMENT_CLASSPATH", first + File.pathSeparator + second)
        .with("ESCAPEMENT_DISPATCHER_OUTAGE_CALLS", "0")
        // All 18 handler tasks get a thread, so that none is handed back for waiting too long.
        .with("ESCAPEMENT_DISPATCHER_THREADS", "18")
        .with("ESCAPEMENT_LEDGER_POOL", "21")
        .with("ESCAPEMENT_DISPATCHER_DISCOVERY", "poll")
        .with("ESCAPEMENT_HTTP_LISTEN", "");
    try (PartProcess dispatcher = pipeline.dispatcher()) {
      pipeline.awaitNumber(
          "select count(outcome) from escapement.attempt where number = 1", 2L * CASES.size());
      String unknown =
          "select task_id from escapement.attempt where number = 1 and outcome in ('TIMEOUT', 'IO_ERROR', 'UNCLEAR')";
      pipeline.awaitNumber(
          "select count(*) from ("
              + unknown
              + " except select task_id from escapement.attempt where number = 2 and outcome is not null) t",
          0);
      run = dispatcher.stop();
    }
  }

  @AfterAll
  static void stopServers() throws Exception {
    CloseAll.of(pipeline, servers);
  }

  @ParameterizedTest
  @ValueSource(strings = {FIRST, SECOND})
  void resultsAndExceptionsKeepTheirMeaning(String release) throws Exception {
    for (String[] one : CASES) {
      assertThat(attempts(one[0], release, one[1]))
          .as("%s %s", one[0], one[1])
          .containsPattern("^" + one[2]);
    }
    assertThat(
            pipeline.number(
                "select count(*) from escapement.task where kind = 'call.%s' and due_at > now() + interval '1 day'"
                    .formatted(release)))
        .as("calls that wait as long as the provider asked")
        .isEqualTo(2);
  }

  @Test
  void aNullEffectIsAFailureOnlyInTheFirstRelease() throws Exception {
    assertThat(attempts("effect", FIRST, "empty")).startsWith("FAILED");
    assertThat(attempts("effect", SECOND, "empty")).startsWith("COMPLETED");
  }

  @ParameterizedTest
  @ValueSource(strings = {"effect", "transactional", "call"})
  void eachReleaseSeesTheRequestInItsOwnForm(String kind) throws Exception {
    assertThat(attempts(kind, FIRST, "done"))
        .endsWith(
            "north /jars %s 1+2 application/json hello application/cloudevents+json %s"
                .formatted(id(kind, FIRST, "done"), EVENT));
    assertThat(attempts(kind, SECOND, "done"))
        .endsWith(
            "north /jars %s 1+2 application/json \"hello\" \"hello\""
                .formatted(id(kind, SECOND, "done")));
  }

  @Test
  void onlyCompletedWritesStayAndEachReleaseHasItsDatabaseRole() throws Exception {
    assertThat(
            pipeline.text(
                "select string_agg(id || ' ' || role, ', ' order by id) from public.written"))
        .matches(
            "transactional.6ea6960.done \\w+_owner, transactional.74d842f.done escapement_dispatcher");
  }

  @ParameterizedTest
  @ValueSource(strings = {FIRST, SECOND})
  void aChannelIsAskedForItsDestinationAndIsClosed(String release) {
    assertThat(run.exit()).isZero();
    assertThat(run.out())
        .contains("destination of " + id("call", release, "done"))
        .containsOnlyOnce("closed call-" + release);
  }

  @Test
  void theLogNamesTheDeprecatedClasses() {
    assertThat(run.err().lines().filter(line -> line.contains("implements the deprecated")))
        .hasSize(3)
        .allMatch(line -> line.contains("user" + FIRST));
  }

  private static void submit(String release) throws Exception {
    pipeline.execute(
        """
        select escapement.define_channel('call-%1$s', 'QUERYABLE', interval '1 minute', p_settle => '1 ms');
        select escapement.define_kind(kind || '.%1$s', p_channels => array[channel], p_max_attempts => 3,
            p_lease => '5 minutes', p_timeout => '5 minutes', p_backoff_base => '100 ms')
          from (values ('effect', 'local'), ('transactional', 'local'), ('call', 'call-%1$s')) k (kind, channel)
        """
            .formatted(release));
    for (String[] one : CASES) {
      assertThat(
              pipeline.text(
                  """
                  select decision from escapement.submit('/jars', '%s', 'north', '%s.%s', '%s', '%s',
                    p_content_type => 'application/cloudevents+json')
                  """
                      .formatted(id(one[0], release, one[1]), one[0], release, EVENT, one[1])))
          .isEqualToIgnoringCase("accepted");
    }
  }

  private static String attempts(String kind, String release, String subject) throws Exception {
    return pipeline.text(
        """
        select string_agg(concat_ws(' ', outcome, detail, message_id, convert_from(bytes, 'UTF8')), '; ' order by number)
          from escapement.attempts left join escapement.effect on task_id = task
          where event_id = '%s'
        """
            .formatted(id(kind, release, subject)));
  }

  private static String id(String kind, String release, String subject) {
    return String.join(".", kind, release, subject);
  }
}
