package io.escapement.cli.operator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.e2e.CommandJvm;
import io.escapement.e2e.Distribution;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Order(5)
@Tag("long")
class TaskCommandsEndToEndTest {

  private record Run(int exit, String out, String err) {
    String lastLine() {
      return out.lines().toList().getLast();
    }
  }

  @TempDir private static Path scratch;

  @RegisterExtension private final TestLedger db = TestLedger.reused();

  private final Map<String, String> environment =
      new HashMap<>(
          Map.of(
              "ESCAPEMENT_LEDGER_URL", db.config().url(),
              "ESCAPEMENT_LEDGER_USER", db.config().user(),
              "ESCAPEMENT_LEDGER_PASSWORD", db.config().password()));

  /** Seven timers of acme, and a quarantined and a failed task of north. */
  @BeforeEach
  void fill() {
    db.execute(
        """
        select escapement.define_kind('invoice.send', p_exhaustion => 'QUARANTINED');
        select escapement.define_kind('report.build', p_exhaustion => 'FAILED');
        select escapement.submit('/shop', 'invoice-1', 'north', 'invoice.send', '{}');
        select escapement.submit('/shop', 'report-1', 'north', 'report.build', '{}')""");
    failDueTasks("'no address' || chr(10) || 'at Mailer.send'");
    schedule("timer-", "acme", 7);
  }

  @Test
  void theListShowsOutstandingTasksUnlessItLooksForRequests() throws Exception {
    assertThat(ids("--tenant", "north")).containsExactly("invoice-1");
    assertThat(ids("--tenant", "north", "--state", "failed")).containsExactly("report-1");
    assertThat(ids("--id-prefix", "rep")).containsExactly("report-1");
    assertThat(ids("--source", "/shop")).hasSize(9);
    assertThat(ids("--kind", "work", "--channel", "local")).hasSize(7);
    String failure = "select failure from escapement.failures() where quarantined > 0";
    assertThat(ids("--failure", db.column(failure).getFirst())).containsExactly("invoice-1");
    assertThat(run("tasks", "--kind", "report.build").out()).contains("--state all includes");
    assertThat(run("tasks", "--tenant", "north").out())
        .matches(
            """
            task +source +id +kind +tenant +state +attempts +time +last error
            \\d+ +/shop +invoice-1 +invoice.send +north +quarantined +1 +\\S+Z +no address
            """);
  }

  @Test
  void aKeyFindsItsTasks() throws Exception {
    db.execute(
        """
        select escapement.set_key_mode('invoice.send', 'ORDERED');
        select escapement.submit('/shop', 'keyed-' || i, 'acme', 'invoice.send', '{}', 'k' || i)
        from generate_series(1, 2) i""");
    assertThat(ids("--key", "k2")).containsExactly("keyed-2");
  }

  @Test
  void aSubjectSelectsTasksAndUndecidedRequestsOfAnyKind() throws Exception {
    db.execute(
        """
        select escapement.submit('/shop', 'task-' || i, 'acme', 'work', '{}', 'customer-' || i)
        from generate_series(17, 18) i;
        select escapement.enqueue('/shop', 'request-' || i, 'work', '{}', 'acme', null, 'customer-' || i)
        from generate_series(17, 18) i""");
    assertThat(run("cancel", "--subject", "customer-17", "--yes", "--reason", "left").exit())
        .isZero();
    assertThat(ids("--state", "cancelled")).containsExactly("task-17");
    assertThat(db.column("select event_id from escapement.enqueued where cancelled"))
        .containsExactly("request-17");
    assertThat(ids("--subject", "customer-17")).containsExactly("task-17");
  }

  @Test
  void theJsonHasItsDocumentedFields() throws Exception {
    JsonNode page = new ObjectMapper().readTree(run("tasks", "--json", "--tenant=north").out());
    assertThat(page.get("next").isNull()).isTrue();
    assertThat(page.at("/tasks/0/state").asText()).isEqualTo("quarantined");
    assertThat(
            String.join(
                " ", page.at("/tasks/0").properties().stream().map(Map.Entry::getKey).toList()))
        .isEqualTo(
            "task source id kind tenant channel queue subject key topic targetKey state attempt at"
                + " acceptedAt cancelRequested outcome detail");
  }

  @Test
  void thePrintedCommandsWalkThroughAllPages() throws Exception {
    schedule("it''s $HOME \u202e", "acme", 4);
    Run first = run("tasks", "--id-prefix", "it's $HOME \u202e", "--limit", "2");
    assertThat(first.out()).contains("More tasks match.").doesNotContain("\u202e");
    Run second = paste(first.lastLine());
    assertThat(second.out().lines()).as("a full last page has no next one").hasSize(3);
    assertThat(first.out() + second.out()).contains("202e1 ", "202e2 ", "202e3 ", "202e4 ");

    assertThat(run("tasks", "--limit=1", "--ledger-password=" + db.config().password()).out())
        .contains("(add the same flags for settings)")
        .doesNotContain("password");
  }

  @Test
  void aSearchThatStopsEarlySaysSo() {
    FoundTasks found =
        FoundTasks.search(db.reader().tasks(), TaskFilter.of(TaskSet.ALL), "cursor", 50, 0);
    assertThat(found.next()).isEqualTo("cursor");
    assertThat(found.whyIncomplete()).startsWith("The search stopped before the end");
  }

  @Test
  void controlCharactersDoNotReachTheTerminal() {
    db.execute("select escapement.submit('/shop', 'evil', 'north', 'invoice.send', '{}')");
    failDueTasks("chr(27) || '[2J' || chr(155) || 'gone' || chr(7)");
    for (String command : List.of("tasks", "tasks --json", "show /shop evil", "failures")) {
      assertThat(run(command.split(" ", -1)).out())
          .contains("gone")
          .doesNotContainPattern("[\\p{Cc}&&[^\\n]]");
    }
  }

  @Test
  void payloadAndResultAreShownOnDemandAndThatIsRecorded() {
    db.execute(
        """
        select escapement.submit('/shop', 'done', 'north', 'invoice.send', '{"to":"anna"}');
        select public.complete_tasks(array[task_id], array[attempt],
          array[(chr(27) || '[2Jsent' || repeat('.', 20000) || 'end')::bytea])
        from public.claim_next('me', 'default', 1)""");
    String seen = "select action from escapement.actions where result = 'SHOWN'";
    assertThat(run("show", "/shop", "done").out()).doesNotContain("anna", "2Jsent");
    assertThat(db.column(seen)).isEmpty();

    assertThat(run("show", "/shop", "done", "--data").out())
        .contains("\"to\": \"anna\"", ", first 16 KiB:\n  \\u001b[2Jsent")
        .doesNotContain(".end");
    assertThat(db.column(seen)).containsExactlyInAnyOrder("payload", "result");
  }

  @Test
  void aSelectionIsCountedFirstAndNeedsAReason() {
    Run preview = run("cancel", "--tenant", "acme", "--reason", "closed");
    assertThat(preview.out()).startsWith("7 tasks would be changed; the first 5:").hasLineCount(7);
    assertRefused(preview, 1, "add --yes and --reason");
    assertRefused(run("cancel", "--tenant", "acme", "--yes"), 2, "add --reason");
    assertRefused(run("cancel", "--tenant", "acme", "--yes", "--reason= "), 2, "add --reason");
    assertThat(count("CANCELLED")).isZero();

    assertThat(run("cancel", "--tenant", "acme", "--yes", "--reason", "closed"))
        .isEqualTo(new Run(0, "7 tasks: cancelled\n", ""));
    assertThat(count("CANCELLED")).isEqualTo(7);
    assertThat(db.column("select distinct reason from escapement.actions where action = 'cancel'"))
        .containsExactly("closed");
    assertThat(run("cancel", "--tenant", "acme", "--yes", "--reason", "closed"))
        .isEqualTo(new Run(1, "no outstanding tasks found\n", ""));
  }

  @Test
  void tasksInOtherStatesAreCountedAndLeftAlone() throws Exception {
    assertThat(run("run-now", "--state", "all", "--yes", "--reason", "catch up").out().lines())
        .containsExactly(
            "7 tasks: due now",
            "1 task: not changed: the state is failed",
            "1 task: not changed: the state is quarantined");
    assertThat(ids("--state", "due")).hasSize(7);
    assertThat(run("retry", "/shop", "timer-1"))
        .isEqualTo(new Run(1, "timer-1: not changed: the state is scheduled\n", ""));
  }

  @Test
  void aSelectionCancelsTheRequestsThatHaveNoTaskYet() {
    db.execute(
        "select escapement.enqueue('/new', t, 'work', '{}', t) from unnest('{east,west}'::text[]) t");

    assertThat(run("cancel", "--tenant", "east").out()).startsWith("1 undecided request would be");
    assertThat(
            run("cancel", "--tenant", "east", "--state", "quarantined", "--yes", "--reason", "r")
                .exit())
        .isOne();
    assertThat(run("cancel", "--tenant", "east", "--yes", "--reason", "r").exit()).isZero();
    assertThat(
            db.column(
                "select state from escapement.requests where namespace = '/new' order by tenant"))
        .containsExactly("CANCELLED", "UNDECIDED");
  }

  @Test
  void aQuarantinedTaskIsRetriedAndAFailedOneIsCopiedOnce() {
    assertThat(run("retry", "--tenant", "north", "--yes", "--reason", "fixed"))
        .isEqualTo(new Run(0, "invoice-1: queued for retry\n", ""));
    assertThat(count("QUARANTINED")).isZero();
    assertThat(run("retry", "--tenant", "north").out()).contains("--state failed");

    Run copied = run("retry", "--state", "failed", "--yes", "--reason", "fixed");
    assertThat(copied.exit()).isZero();
    assertThat(copied.out()).endsWith("escapement show /shop report-1\n");
    assertThat(run("show", "/shop", "report-1").exit()).isZero();
    Run again = run("retry", "/shop", "report-1");
    assertThat(again.exit()).isEqualTo(1);
    assertThat(again.out()).contains("already retried", "report-1");
  }

  @Test
  void anUnknownTaskNumberChangesNothing() {
    String task = task("timer-1");
    assertRefused(run("cancel", "--task", task, "--task", "987654"), 1, "no task 987654");
    assertThat(count("CANCELLED")).isZero();
    assertThat(run("cancel", "--task", task, "--task", task))
        .isEqualTo(new Run(0, "timer-1: cancelled\n", ""));
  }

  @Test
  void aLockedTaskFailsTheCommandButNotTheOtherChanges() throws Exception {
    try (Connection other = db.connection();
        Statement statement = other.createStatement()) {
      other.setAutoCommit(false);
      statement.execute(
          "select from escapement.task where id = " + task("timer-1") + " for update");
      Run run = run("cancel", "--tenant", "acme", "--yes", "--reason", "closed");
      assertThat(run.exit()).isEqualTo(1);
      assertThat(run.out()).startsWith("6 tasks: cancelled\n1 task: not changed: locked");
    }
  }

  @Test
  void anUndecidedRequestIsMadeDueOrCancelled() {
    db.execute("select escapement.enqueue('/shop', 'new', 'work', '{}', 'acme', now() + '1 day')");
    assertRefused(run("retry", "/shop", "new"), 1, "has no task; see why: escapement show");
    assertThat(run("run-now", "/shop", "new")).isEqualTo(new Run(0, "new: due now\n", ""));
    assertThat(db.number("select count(*) from escapement.enqueued where due_at <= now()")).isOne();
    assertThat(run("cancel", "/shop", "new")).isEqualTo(new Run(0, "new: cancelled\n", ""));
    assertThat(db.number("select count(*) from escapement.enqueued where not cancelled")).isZero();
  }

  @Test
  void badInputGetsOneLineAndChangesNothing() {
    assertRefused(run("cancel", "--yes", "--reason", "all"), 2, "give SOURCE ID");
    assertRefused(run("cancel", "--id-prefix=", "--yes", "--reason=x"), 2, "--id-prefix is empty");
    assertRefused(run("cancel", "/shop", "timer-1", "--kind", "work"), 2, "only one of");
    assertRefused(run("cancel", "17"), 2, "--task N");
    assertRefused(run("cancel", "--task=1", "--after=x"), 2, "--after continues");
    assertRefused(run("cancel", "/shop", "none"), 1, "does not know none from /shop");
    assertRefused(run("tasks", "--state", "dead"), 2, "use one of: all, outstanding");
    assertRefused(run("tasks", "--limit", "0"), 2, "from 1 to 10000");
    assertRefused(run("tasks", "--after", "nonsense"), 1, "not a position in this list");
    assertRefused(run("pause", "kinds", "work"), 2, "use kind, channel, queue or tenant");
    assertRefused(run("pause", "kind", "wrok"), 1, "there is no kind wrok; did you mean work?");
    assertRefused(run("resume", "tenant", "x"), 1, "there is no tenant x; the view");
    assertThat(count("CANCELLED")).isZero();
  }

  @Test
  void statusListsAWorkerAsAWorker() {
    db.execute("select escapement.worker_fetch('17@web1', 'default', 0)");
    assertThat(run("status").out()).contains("worker 17 on web1").doesNotContain("dispatcher 17");
  }

  @Test
  void statusPrintsTenOfAProblemAndCountsTheRest() {
    db.execute(
        """
        select escapement.set_tenant('t' || n, 9), escapement.pause('tenant', 't' || n)
        from generate_series(1, 12) n""");
    String status = run("status").out();
    assertThat(status.lines().filter(line -> line.contains(" is paused"))).hasSize(10);
    assertThat(status).contains("and 2 more [PAUSED]; --json lists all");
  }

  @Test
  void statusPrintsTheCommandThatEndsAPause() throws Exception {
    String tenant = "-o'neil $HOME \\n";
    schedule("other-", tenant.replace("'", "''"), 1);
    assertThat(run("pause", "--reason", "unpaid", "tenant", "--", tenant).exit()).isZero();
    assertThat(run("pause", "tenant", "--", tenant).out()).endsWith(": already paused\n");
    String status = run("status").out();
    assertThat(status)
        .startsWith("CRITICAL ")
        .contains("WARNING  tenant " + tenant + " is paused: unpaid")
        .contains("\n3 critical problems, 2 warnings\n");

    String step =
        status.lines().filter(line -> line.contains("→ escapement resume")).findAny().get();
    assertThat(paste(step.replace("→", "")))
        .isEqualTo(new Run(0, "tenant " + tenant + ": resumed\n", ""));
    assertThat(db.column("select name from escapement.paused")).isEmpty();
    assertThat(run("resume", "kind", "work")).isEqualTo(new Run(0, "kind work: not paused\n", ""));
  }

  @Test
  void aReaderListsTasksAndChangesNothing() throws Exception {
    db.execute("create role tasks_reader login password 'secret' in role escapement_reader");
    environment.put("ESCAPEMENT_LEDGER_USER", "tasks_reader");
    environment.put("ESCAPEMENT_LEDGER_PASSWORD", "secret");
    assertThat(ids()).hasSize(8);
    for (String command :
        List.of(
            "cancel /shop timer-1",
            "retry /shop invoice-1",
            "run-now --kind work --yes --reason x",
            "pause kind work",
            "resume kind work")) {
      assertRefused(run(command.split(" ", -1)), 1, "escapement_operator");
    }
    assertThat(db.column("select who from escapement.actions")).doesNotContain("tasks_reader");
  }

  private static void assertRefused(Run run, int exit, String cause) {
    assertThat(run.err()).hasLineCount(1).contains(cause).doesNotContain("ERROR", "Exception");
    assertThat(run.exit()).isEqualTo(exit);
  }

  private void schedule(String prefix, String tenant, int tasks) {
    db.execute(
        """
        select escapement.submit('/shop', '%s' || i, '%s', 'work', '{}', p_due => now() + '1 day')
        from generate_series(1, %d) i"""
            .formatted(prefix, tenant, tasks));
  }

  private void failDueTasks(String detail) {
    db.execute(
        """
        select o.* from (
            select array_agg(task_id) as tasks, array_agg(attempt) as attempts,
              array_agg('POISONED'::text) as seen, array_agg(%s) as details
            from public.claim_next('worker', 'default', 10)) c
          cross join lateral escapement.observe(c.tasks, c.attempts, c.seen, p_details => c.details) o"""
            .formatted(detail));
  }

  private long count(String state) {
    return db.number("select count(*) from escapement.task where state = '" + state + "'");
  }

  private String task(String id) {
    return db.column("select first_task from escapement.intent where event_id = '" + id + "'")
        .getFirst();
  }

  private List<String> ids(String... flags) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("tasks", "--json"));
    arguments.addAll(List.of(flags));
    Run run = run(arguments.toArray(String[]::new));
    assertThat(run.err()).isEmpty();
    return new ObjectMapper().readTree(run.out()).findValuesAsText("id");
  }

  /** Runs a printed command with the arguments that a shell makes of it. */
  private Run paste(String command) throws Exception {
    Process shell =
        new ProcessBuilder("bash", "-c", "escapement() { printf '%s\\0' \"$@\"; }; " + command)
            .start();
    String words = new String(shell.getInputStream().readAllBytes(), UTF_8);
    assertThat(shell.waitFor()).isZero();
    return run(words.substring(0, words.length() - 1).split("\0", -1));
  }

  private Run run(String... arguments) {
    try {
      Distribution.Result result =
          CommandJvm.call(Distribution.slim(scratch), environment, arguments);
      return new Run(result.exit(), result.out(), result.err());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
