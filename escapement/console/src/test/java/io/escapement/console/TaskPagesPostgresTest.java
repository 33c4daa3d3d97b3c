package io.escapement.console;

import static io.escapement.console.ConsoleFixture.listed;
import static io.escapement.console.ConsoleFixture.matches;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TaskPagesPostgresTest {

  private static final String TRACE =
      "java.io.IOException: no paper\n\tat Printer.print(Printer:7)";

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  /** 60 timers of north, and one task of south in each other state. */
  @BeforeEach
  void fill() {
    console.run(
        """
        select define_channel('fax', 'OPAQUE', '1 second');
        select define_kind('print', p_lease => '10 min', p_timeout => '10 min',
            p_backoff_base => '1 hour', p_backoff_cap => '1 hour'),
          define_kind('once', p_exhaustion => 'FAILED'), define_kind('call', p_channels => '{fax}');
        select submit('/shop', 'timer-' || n, 'north', 'print', '{}') from generate_series(1, 60) n;
        update task set due_at = now() + id * interval '1 hour';
        create temporary table fate as select * from (values ('running', 'print', null),
          ('retrying', 'print', 'FAILED'), ('quarantined', 'print', 'POISONED'),
          ('failed', 'once', 'POISONED'), ('parked', 'call', 'TIMEOUT'), ('done', 'print', 'COMPLETED'))
          f(id, kind, seen);
        select submit('/office', id, 'south', kind, '{"pages":[1,2]}') from fate;
        select count(*) from claim_tasks('w', array(select id from task where tenant = 'south'));
        update task set claimed_at = claimed_at - interval '3 min' where state = 'CLAIMED';
        select observe(array[r.task], '{1}', array[f.seen], p_details => array['%s'])
        from fate f join requests r on r.event_id = f.id where f.seen is not null"""
            .formatted(TRACE));
  }

  private List<String> idsOf(String page) {
    List<String> ids = new ArrayList<>();
    List<String> next = List.of(page);
    while (!next.isEmpty()) {
      String html = console.get(next.getFirst());
      ids.addAll(listed(html));
      next = matches(html, "href=\"([^\"]*)\" rel=\"next\"");
    }
    return ids;
  }

  private String key(String id) {
    return console
        .run("select task || '/' || attempt from requests where event_id = '" + id + "'")
        .get(0);
  }

  @Test
  void eachTabAndFilterListsItsTasks() {
    for (String state : List.of("running", "retrying", "parked", "quarantined", "failed")) {
      assertThat(idsOf("/tasks?state=" + state)).containsExactly(state);
    }
    assertThat(listed(console.get("/tasks"))).hasSize(50).startsWith("timer-1", "timer-2");
    assertThat(idsOf("/tasks")).hasSize(60).doesNotHaveDuplicates();
    assertThat(idsOf("/tasks?state=finished")).containsExactlyInAnyOrder("done", "failed");
    assertThat(idsOf("/tasks?state=all&tenant=south")).hasSize(6);
    assertThat(idsOf("/tasks?state=all&source=/office&kind=call")).containsExactly("parked");
    assertThat(idsOf("/tasks?state=all&id=timer-6")).containsExactly("timer-6", "timer-60");
    assertThat(console.get("/tasks?after=x")).contains("not a position in this list");
  }

  @Test
  void everyCountLinksToAListOfThatLength() {
    for (String page : List.of("/", "/work", "/failures", "/tenants")) {
      String link = "<a href=\"/tasks[^\"]*\"[^>]*>(?:<span>\\w+</span> <strong>)?\\d+<";
      List<String> links = matches(console.get(page), "(" + link + ")");
      assertThat(links).as(page).hasSizeGreaterThan(1);
      for (String one : links) {
        assertThat(idsOf(matches(one, "href=\"(.*?)\"").getFirst()))
            .as("%s: %s", page, one)
            .hasSize(Integer.parseInt(matches(one, "(\\d+)<$").getFirst()));
      }
    }
  }

  @Tag("long")
  @Test
  void aFailedTaskIsRetriedAsACopy() {
    try (Browser browser = Browser.start(false)) {
      browser.open(console.address() + "/tasks?state=failed&tenant=south").submit("td.request a");
      assertThat(browser.text("main > section")).containsSubsequence("Failed", "once", "south");
      assertThat(browser.text(".attempts"))
          .contains("3 min", "no paper")
          .doesNotContain("Printer.print");
      browser.click(".attempts summary");
      assertThat(browser.text(".attempts pre")).hasLineCount(2).contains("Printer.print");
      assertThat(console.run("select who from actions where action = 'payload'")).isEmpty();
      browser.click("[data-inline]");
      await().until(() -> browser.text("main").contains("{\n  \"pages\": [\n    1,"));

      browser.submit("[value=RETRY]");
      assertThat(browser.text("main")).contains("1 task", "stays failed");
      browser.type("[name=reason]", "paper refilled").submit("main button");
      assertThat(browser.text("h1")).isEqualTo("failed");
      assertThat(console.get("/request?id=failed"))
          .contains("It was retried as")
          .doesNotContain("value=\"RETRY\"");

      browser
          .open(console.address() + "/tasks")
          .click("[data-select-page]")
          .submit("[value=CANCEL]");
      assertThat(browser.text("h1")).isEqualTo("Cancel: 50 tasks");
      browser.type("[name=reason]", "sold out").submit("main button");
      assertThat(browser.text("[role=status]")).isEqualTo("50 tasks: cancelled");
      assertThat(browser.text(".tabs")).contains("Scheduled 10");

      String doubleClick =
          """
          const form = document.getElementById('selection');
          return [1, 2].map(() =>
            form.dispatchEvent(new Event('submit', {bubbles: true, cancelable: true})))""";
      assertThat(browser.run(doubleClick)).isEqualTo(List.of(true, false));
    }
  }

  @Test
  void aSelectionIsCountedFirstAndNeedsAReason() {
    String question = console.post("/tasks", "change=RUN_NOW&all=yes&state=all&kind=print").body();
    assertThat(question).contains("Run now: 61 tasks", "3 other selected tasks");
    String form =
        "change=RUN_NOW&confirmed=yes&task="
            + String.join("&task=", matches(question, "name=\"task\" value=\"(.*?)\""));
    assertThat(console.submit("/tasks", form)).contains("The field reason is required");
    assertThat(idsOf("/tasks?state=due")).isEmpty();

    console.run(
        """
        select submit('/shop', 'unseen', 'north', 'print', '{}');
        select reschedule_request('/shop', 'unseen', now() + interval '1 day'), cancel('/shop', 'timer-9')""");
    assertThat(console.submit("/tasks", form + "&reason=hurry"))
        .isEqualTo("60 tasks: due now; 1 task: not changed: the state has changed in the meantime");
    assertThat(idsOf("/tasks?state=due")).hasSize(60).doesNotContain("unseen");
    assertThat(console.run("select distinct who from actions where reason = 'hurry'"))
        .containsExactly(System.getProperty("user.name") + " (console)");
  }

  @Test
  void cancellingAllThatMatchesIncludesUndecidedRequests() {
    assertThat(console.get("/tasks?state=all&id=timer-60")).contains("Select all matching");
    console.run(
        "select enqueue('/shop', t, 'print', '{}', t) from unnest('{north,south}'::text[]) t");
    String question = console.post("/tasks", "change=CANCEL&all=yes&state=all&tenant=north").body();
    assertThat(question).contains("1 matching request");
    assertThat(console.run("select event_id from enqueued where cancelled")).isEmpty();
    String form =
        String.join("&", matches(question, "type=\"hidden\" name=\"(.*?)\">"))
            .replace("\" value=\"", "=");

    console.run(
        "select decide_enqueued(null, false, 9), enqueue('/shop', 'later', 'print', '{}', 'north')");

    assertThat(console.submit("/tasks", form + "&reason=gone"))
        .startsWith("1 undecided request: cancelled; ");
    assertThat(console.run("select event_id from enqueued where cancelled"))
        .containsExactly("later");
    assertThat(idsOf("/tasks?state=cancelled")).contains("north").doesNotContain("south");
    assertThat(console.run("select distinct who from actions where reason = 'gone'"))
        .containsExactly(System.getProperty("user.name") + " (console)");
  }

  @Test
  void aSubjectFindsTasksOfAnyKindAndStaysText() {
    console.run(
        """
        select submit('/shop', kind || n, 'north', kind, '{}', '<i>"17"')
        from unnest('{print,call}'::text[]) kind, generate_series(1, 30) n""");
    String list = "/tasks?state=all&subject=%3Ci%3E%2217%22";
    assertThat(idsOf(list)).hasSize(60).contains("print1", "call30");
    assertThat(console.get(list)).contains("subject &lt;i&gt;").doesNotContain("<i>");
    assertThat(console.get("/request?source=/shop&id=call1"))
        .contains("subject=%3Ci%3E%2217%22")
        .doesNotContain("<i>");
  }

  @Test
  void aFilterKeepsTheSpacesOfItsValues() {
    console.run(
        """
        select set_key_mode('print', 'ORDERED');
        select submit('/shop', 'plain', 'north', 'print', '{}', 'k'),
          submit('/shop', 'spaced', 'north', 'print', '{}', 'k ')""");
    assertThat(idsOf("/tasks?state=all&key=k+")).containsExactly("spaced");
    assertThat(idsOf("/tasks?state=all&id=+plain+")).containsExactly("plain");
    for (String field : List.of("kind", "tenant", "source", "id", "subject", "key")) {
      assertThat(console.submit("/tasks", "change=CANCEL&all=yes&state=all&" + field + "=+"))
          .contains("applies to none");
    }
  }

  @Test
  void theResultOfAChangeIsShownAlsoIfTheNextPageFails() {
    String form = "change=CANCEL&confirmed=yes&reason=x&back=/schedule&task=" + key("timer-1");
    assertThat(console.post("/tasks", form).body())
        .contains("timer-1: cancelled", "There is no such schedule.");
  }

  @Test
  void aFormThatIsSentAgainDoesNotRetryAgain() {
    String form = "change=RETRY&confirmed=yes&reason=x&task=" + key("quarantined");
    assertThat(console.submit("/tasks", form)).isEqualTo("quarantined: queued for retry");
    console.run(
        """
        select observe(array[task_id], array[attempt], '{POISONED}')
        from claim_next('w', 'default', 1)""");
    assertThat(console.submit("/tasks", form)).contains("not changed");
    assertThat(idsOf("/tasks?state=quarantined")).containsExactly("quarantined");
  }

  @Test
  void aFormLeadsOnlyToTheConsole() {
    assertThat(console.post("/tasks", "change=CANCEL&back=/keys").uri()).hasPath("/keys");
    assertThat(console.post("/tasks", "change=CANCEL&back=//127.0.0.1:1/x").uri())
        .hasPath("/tasks");
  }

  @Test
  void aRequestSaysWhyItWaits() {
    String page = "/request?source=/office&id=retrying";
    assertThat(console.get(page)).contains("Next run", "It waits until it is due.");
    console.run("select reschedule_request('/office', 'retrying', now())");
    assertThat(console.get(page)).contains("No dispatcher runs tasks.");
    console.run("select pause('tenant', 'south', 'unpaid')");
    assertThat(console.get(page)).contains("Tenant south is paused: unpaid.");
    console.run("select submit('/shop', ' spaced ', 'north', 'print', '{}')");
    assertThat(console.get("/request?source=/shop&id=+spaced+")).contains("Next run");
  }

  @Test
  void aPausedKindOffersResume() {
    console.submit("/pause", "scope=kind&name=print");
    assertThat(console.get("/work"))
        .contains("Resume print", "Pause call")
        .doesNotContain("Pause print");
  }

  @Test
  void theChartsShowWhatHappenedBeforeTheConsoleStarted() {
    console.run(
        """
        update release_slip set at = at - interval '30 min' where kind = 'print';
        update release_slip set at = at - interval '5 hours' where kind <> 'print';
        select fold()""");
    String headline = "<strong>([^<]*)</strong></a> <small>";
    assertThat(matches(console.get("/"), headline)).startsWith("1", "2", "0");
    assertThat(matches(console.get("/?range=day"), headline)).startsWith("1", "4", "0");
    assertThat(matches(console.get("/?range=day&kind=once"), headline)).startsWith("0", "1", "0");
    assertThat(console.get("/"))
        .contains(
            "Escapement</a>", "Ledger</small> " + console.run("select current_database()").get(0));
  }
}
