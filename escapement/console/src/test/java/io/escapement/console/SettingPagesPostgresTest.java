package io.escapement.console;

import static io.escapement.console.ConsoleFixture.listed;
import static io.escapement.console.ConsoleFixture.matches;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class SettingPagesPostgresTest {

  private static final String NIGHTLY = "source=/shop&name=nightly";

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  private String change(String fields) {
    return console.submit("/schedule", NIGHTLY + "&change=" + fields);
  }

  @Test
  void aScheduleIsSeenAndChanged() {
    console.run(
        "select define_schedule('/shop', 'nightly', 'work', '{\"a\":1}', p_cron => '0 3 * * *')");
    assertThat(matches(console.get("/schedule?" + NIGHTLY), "<li><time datetime=\".*?T(.*?)\""))
        .hasSize(5)
        .containsOnly("03:00:00Z");

    assertThat(change("RUN")).isEqualTo("Schedule nightly: enqueued");
    assertThat(change("RUN")).contains("its last request has not finished");
    console.run(
        """
        select decide_enqueued(null, false, 10);
        select complete_tasks(array[task_id], array[attempt]) from claim_next('w', 'default', 1)""");
    assertThat(console.get("/schedules")).contains("0 3 * * * UTC", ">Done<", ">Pause<");
    assertThat(change("PAUSE")).isEqualTo("Schedule nightly: paused");
    assertThat(console.get("/schedules")).contains(">Resume<").doesNotContain(">Pause<");
    assertThat(change("RESUME")).isEqualTo("Schedule nightly: resumed");

    assertThat(change("RETIME&cron=61+*+*+*+*")).startsWith("Nothing was changed.").contains("61");
    assertThat(change("RETIME&cron=0+15+10+%3F+*+2")).contains("nightly: changed");
    assertThat(console.get("/schedule?" + NIGHTLY)).contains("at 10:15 on Tuesday");
    console.run("update schedule set recurrence.cron = '0 12 * * ? *'"); // as 0.3.0 accepted it
    assertThat(console.get("/schedule?" + NIGHTLY)).contains("EventBridge", "Change when it runs");
    assertThat(change("RETIME&every=%2B15")).contains("Give the interval a unit");
    assertThat(change("RETIME&every=1h+30")).contains("Give the interval a unit");
    assertThat(change("RETIME&every=15")).contains("Give the interval a unit");
    assertThat(change("RETIME&zone=UTC&every=90+minutes")).isEqualTo("Schedule nightly: changed");
    assertThat(console.get("/schedules")).contains("every 1 hour 30 minutes");
    assertThat(console.get("/schedule?" + NIGHTLY)).contains("Next runs");
    assertThat(console.run("select convert_from(value, 'UTF8') from schedule"))
        .containsExactly("{\"a\":1}");

    assertThat(change("DELETE")).contains("The field reason is required");
    assertThat(change("DELETE&reason=obsolete")).isEqualTo("Schedule nightly: deleted");
    assertThat(console.get("/schedule?" + NIGHTLY)).contains("There is no such schedule.");
  }

  @Test
  void aLimitIsSeenAndChanged() {
    String work = "scope=kind&name=work";
    assertThat(console.submit("/limit", work + "&concurrency=2&rate=30&per=1+hour&burst=5"))
        .isEqualTo("Limit of kind work: created");
    console.run(
        """
        select submit('/shop', n::text, 'north', 'work', '{}') from generate_series(1, 3) n;
        select claim_next('w', 'default', 3)""");
    assertThat(console.get("/limits"))
        .contains("2 of 2 running", "30 per hour", "2 of 5 used", ">Reached<");
    assertThat(console.submit("/limit", work + "&concurrency=99999"))
        .startsWith("Nothing was changed. Limit of kind work: the concurrency is 99999");
    assertThat(console.submit("/limit", work + "&remove=yes")).endsWith("removed");
    assertThat(console.get("/limits")).contains("No limits are set.");
  }

  @Test
  void addingALimitDoesNotReplaceOne() {
    String add = matches(console.get("/limits"), "<button name=\"(\\w+)\"[^>]*>Add<").getFirst();
    String work = add + "=yes&scope=kind&name=work";
    assertThat(console.submit("/limit", work + "&concurrency=2")).endsWith("created");
    assertThat(console.submit("/limit", work + "&rate=30"))
        .isEqualTo("Nothing was changed. The kind work already has a limit. Use Change on it.");
    assertThat(console.run("select concurrency from dispatch_limits")).containsExactly("2");
  }

  @Test
  void aBlockedKeyIsSeenAndItsFirstTaskCancelled() {
    console.run(
        """
        select set_key_mode('work', 'ORDERED');
        select submit('/shop', 'step-' || n, 'north', 'work', '{}', 'order 7') from generate_series(1, 2) n;
        select advance_keys(10), quarantine(min(id)) from task""");
    String page = console.get("/keys");
    assertThat(page).contains("order 7", ">Quarantined<", ">Retry<");
    assertThat(listed(console.get(matches(page, "class=\"first\"><a href=\"(.*?)\"").getFirst())))
        .containsExactly("step-1", "step-2");
    assertThat(console.get("/request?id=step-2"))
        .contains("the first of its key, which is quarantined");

    String task = matches(page, "name=\"task\" value=\"(.*?)\"").getFirst();
    console.submit("/tasks", "change=CANCEL&confirmed=yes&reason=x&task=" + task);
    console.run("select advance_keys(10)");
    assertThat(console.get("/keys")).contains("No key is blocked.");
  }

  @Test
  void longListsHavePages() {
    console.run(
        """
        select set_key_mode('work', 'ORDERED');
        select define_schedule('/shop', 's' || n, 'work', p_every => '1 day'), set_tenant('t' || n, 9),
          set_dispatch_limit('tenant', 't' || n, 1), submit('/shop', 'a' || n, 't' || n, 'work', '', 'k' || n),
          submit('/shop', 'b' || n, 't' || n, 'work', '', 'k' || n)
        from generate_series(1, 55) n;
        select advance_keys(1000)""");
    for (String path : List.of("/schedules", "/limits", "/keys")) {
      String first = console.get(path);
      String second = console.get(matches(first, "href=\"([^\"]*)\" rel=\"next\"").getFirst());
      assertThat(second).doesNotContain("rel=\"next\"");
      assertThat(matches(first + second, "(?:class=\"first\"><a [^>]*|<dd><strong)>(\\w+)<"))
          .as(path)
          .hasSize(55)
          .doesNotHaveDuplicates();
    }
  }
}
