package io.escapement.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TestLedger;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

@Tag("long")
class ConsolePostgresTest {

  private static final List<String> PAGES =
      List.of(
          "/",
          "/settle",
          "/work",
          "/failures",
          "/tenants",
          "/processes",
          "/?range=day",
          "/tasks?state=all",
          "/schedules",
          "/schedule?source=/shop&name=nightly",
          "/limits",
          "/keys",
          "/request?source=/shop&id=contract-1");

  /** Would run in a page that does not escape it. */
  private static final String EVIL = "<img src=x onerror=document.title=\"hacked\">\"\\''>";

  private final TestLedger db = TestLedger.create();
  private final HttpClient http = HttpClient.newHttpClient();
  private Console console;

  @AfterEach
  void close() {
    console.close();
    db.close();
  }

  private Console open(
      @Nullable LedgerConfig operator, String listen, @Nullable Path passwords, String proxy) {
    return Console.open(
        new ConsoleConfig(db.config(), operator, listen, List.of("ops.example"), passwords, proxy));
  }

  /** Two lost calls, a paused kind and a full tenant. */
  @BeforeEach
  void fill() {
    db.execute(
        """
        select escapement.define_channel('fax', 'OPAQUE', '1 second');
        select escapement.define_kind('contract.send', p_channels => '{fax}');
        select escapement.define_kind('stock.count');
        select escapement.submit('/shop', 'contract-' || i, 'north', 'contract.send',
          convert_to('{"contract": ' || i || '}', 'UTF8')) from generate_series(1, 2) i;
        select escapement.submit('/shop', 'count-1', 'tiny', 'stock.count', '{}');
        select escapement.set_tenant('tiny', 1);
        select escapement.define_schedule('/shop', 'nightly', 'work', p_cron => '0 3 * * *');
        select escapement.set_dispatch_limit('kind', 'work', 4, 100);
        select escapement.pause('kind', 'stock.count', 'until the new shelf is there');
        select o.* from (
            select array_agg(task_id) as tasks, array_agg(attempt) as attempts,
              array_agg('TIMEOUT'::text) as seen, array_agg('no answer within 30 seconds'::text) as details
            from public.claim_next('gateway', 'default', 10, null, '{fax}')) c
          cross join lateral escapement.observe(c.tasks, c.attempts, c.seen, p_details => c.details) o""");
    console = open(db.config(), "127.0.0.1:0", null, "");
  }

  @Test
  void theFirstPageShowsWhatHappenedSinceTheStart() throws Exception {
    db.execute(
        """
        select escapement.define_kind('added.later');
        select escapement.submit('/shop', 'later-1', 'north', 'added.later', '{}')""");
    assertThat(get("/work").body()).contains("added.later");
  }

  @Test
  void aPersonResolvesALostCall() throws Exception {
    try (Browser browser = Browser.start(false)) {
      browser.open(console.address() + "/settle");
      assertThat(browser.text("main")).contains("contract-1", "contract-2", "fax");
      browser.click("tbody tr:first-child input").type("[name=reason]", "asked them");
      browser.submit("button[value=DONE]");
      assertThat(browser.text("[role=status]")).isEqualTo("contract-1: done");
      assertThat(db.column("select state from escapement.requests where event_id = 'contract-1'"))
          .containsExactly("DONE");
      assertThat(get("/request?id=contract-1").body())
          .as("the answer is told once")
          .contains("asked them")
          .doesNotContain("manual");
      assertThat(
              db.column(
                  "select who || ' ' || reason from escapement.actions where action = 'resolve'"))
          .containsExactly(System.getProperty("user.name") + " (console) asked them");
    }
  }

  @Test
  void allCallsOfAListAreResolvedAfterAQuestion() throws Exception {
    try (Browser browser = Browser.start(true)) {
      browser
          .open(console.address() + "/settle")
          .click("[name=all]")
          .type("[name=reason]", "nobody knows", Keys.ENTER);
      assertThat(browser.text("h1")).as("Enter decides nothing").isEqualTo("Parked calls");
      browser.submit("button[value=FAILED]");
      assertThat(browser.text("main")).contains("2 calls", "give up", "contract-2");
      browser.submit("main button");
      assertThat(browser.text("[role=status]")).isEqualTo("2 calls: given up");
      assertThat(browser.text("main")).contains("Nothing to resolve.");
    }
  }

  /** A list can change between the look and the click. */
  @Test
  void allCallsOfAListAreNeverResolvedUnseen() throws Exception {
    String all = "all=yes&answer=RETRY&reason=x";
    assertThat(post("/settle", all).body()).contains("2 calls");
    db.execute("select escapement.resolve(max(task), 'DONE', 'x') from escapement.needs_review");
    assertThat(post("/settle", all).body()).contains("one call");
    assertThat(db.number("select count(*) from escapement.needs_review")).isOne();
  }

  @Test
  void aCallThatHasChangedMeanwhileStaysAsItIs() throws Exception {
    String call =
        db.column("select task || '/' || attempt + 1 from escapement.needs_review").getFirst();
    assertThat(
            post("/settle", "call=" + call.replace("/", "%2F") + "&answer=RETRY&reason=x")
                .statusCode())
        .isEqualTo(303);
    assertThat(get("/").body()).contains("The selected calls have changed");
    assertThat(db.number("select count(*) from escapement.needs_review")).isEqualTo(2);
  }

  @Test
  void aRequestIsFoundByItsIdAlone() throws Exception {
    assertThat(get("/request?id=contract-1").body()).contains("<dd>/shop</dd>", "no answer within");
    db.execute("select escapement.submit('/other', 'contract-1', 'north', 'contract.send', '')");
    assertThat(get("/request?id=contract-1").body()).contains("Several sources", "/other");
    assertThat(get("/request?id=contract-9").body()).contains("does not know this request.");
  }

  @Test
  void aTenantGetsMoreRoomAndAKindGoesOn() throws Exception {
    assertThat(get("/").body()).contains("\"/tenants?tenant=tiny\"");
    assertThat(get("/tenants?tenant=tiny").body()).contains("100 %", "when tasks finish");
    post("/tenant", "tenant=tiny&tasks=50");
    post("/resume", "scope=kind&name=stock.count");
    assertThat(db.column("select max_tasks from escapement.budgets where tenant = 'tiny'"))
        .containsExactly("50");
    assertThat(db.column("select name from escapement.paused")).isEmpty();
  }

  @Test
  void quarantinedTasksAreRedrivenInThePersonsName() throws Exception {
    String task = db.column("select task from escapement.requests where tenant = 'tiny'").get(0);
    db.execute("select escapement.quarantine(" + task + ")");
    post("/redrive-task", "task=" + task + "&attempt=7&reason=stale");
    assertThat(get("/failures").body()).contains("1 wrong attempt", "1</a> quarantined");
    String failure = db.column("select failure from escapement.failures()").getFirst();
    post("/redrive", "failure=" + failure + "&reason=fixed");
    assertThat(get("/failures").body()).contains("1 queued for retry");
    assertThat(
            db.column(
                "select who || ' ' || reason from escapement.actions where action = 'redrive'"))
        .containsExactlyInAnyOrder(
            System.getProperty("user.name") + " (console) stale",
            System.getProperty("user.name") + " (console) fixed");
  }

  @Test
  void anUnknownChoiceChangesNothing() throws Exception {
    assertThat(post("/pause", "scope=galaxy&name=fax").statusCode()).isEqualTo(303);
    assertThat(get("/work").body()).contains("Nothing was changed. The field scope");
    assertThat(db.number("select count(*) from escapement.paused")).isOne();
  }

  @Test
  void whatARequestCarriesIsShownAndThatIsRecorded() throws Exception {
    String task = db.column("select min(task) from escapement.needs_review").getFirst();
    assertThat(get("/payload?task=" + task).body())
        .contains("{\n  \"contract\": 1\n}", "{\"contract\": 1}")
        .as("a refresh would be recorded again")
        .doesNotContain("data-live");
    assertThat(db.column("select who from escapement.actions where action = 'payload'"))
        .containsExactly(System.getProperty("user.name") + " (console)");
    assertThat(get("/payload?task=0").body()).contains("The payload is empty");
  }

  @Test
  void aResultIsShownAsTextOnDemandAndThatIsRecorded() throws Exception {
    db.execute(
        """
        select escapement.define_kind('quote', 'quotes');
        select escapement.submit('/quotes', 'q', 'acme', 'quote', '{}');
        select public.complete_tasks(array[task_id], array[attempt], array['"<b>cheap"'::bytea])
        from public.claim_next('me', 'quotes', 1)""");
    String link =
        "/result?task=" + db.number("select id from escapement.task where kind = 'quote'");
    assertThat(get("/request?source=/quotes&id=q").body()).contains(link).doesNotContain("cheap");
    assertThat(get(link).body()).contains("&lt;b&gt;cheap").doesNotContain("data-live");
    assertThat(db.column("select who from escapement.actions where action = 'result'"))
        .containsExactly(System.getProperty("user.name") + " (console)");
  }

  @Test
  void textFromOutsideIsOnlyText() throws Exception {
    String evil = "'" + EVIL.replace("'", "''") + "'";
    db.execute(
        """
        select escapement.submit(%1$s, %1$s, %1$s, 'contract.send', convert_to(%1$s, 'UTF8'));
        select escapement.set_tenant(%1$s, 1);
        select escapement.pause('tenant', %1$s, %1$s);
        select escapement.resume('tenant', %1$s, %1$s);
        select escapement.pause('kind', 'contract.send', %1$s);
        select escapement.resume('kind', 'contract.send', %1$s);
        select o.* from (
            select array_agg(task_id) as tasks, array_agg(attempt) as attempts,
              array_agg('TIMEOUT'::text) as seen, array_agg(%1$s::text) as details
            from public.claim_next(%1$s, 'default', 10, null, '{fax}')) c
          cross join lateral escapement.observe(c.tasks, c.attempts, c.seen, p_details => c.details) o;
        select escapement.define_schedule(%1$s, %1$s, 'work', p_tenant => %1$s, p_every => '1 hour');
        select escapement.pause_schedule(%1$s, %1$s, %1$s);
        select escapement.set_dispatch_limit('tenant', %1$s, 1), escapement.set_tenant(%1$s, 3);
        select escapement.define_kind(%1$s), escapement.set_key_mode(%1$s, 'ORDERED');
        select escapement.submit(%1$s, %1$s || n, %1$s, %1$s, '', %1$s) from generate_series(1, 2) n;
        select escapement.advance_keys(10);
        select escapement.pause('kind', 'contract.send', %1$s)"""
            .formatted(evil));
    post("/pause", "scope=channel&name=fax"); // after a change, pages are new at once
    String task = db.column("select max(task) from escapement.needs_review").getFirst();
    String name = URLEncoder.encode(EVIL, UTF_8);
    try (Browser browser = Browser.start(false)) {
      for (String page : PAGES) {
        browser.open(console.address() + page);
        assertThat(browser.title()).as(page).endsWith("- Escapement");
      }
      for (String page :
          List.of(
              "/settle",
              "/tenants",
              "/work",
              "/",
              "/tasks?state=all&tenant=%1$s&source=%1$s&id=%1$s".formatted(name),
              "/schedules",
              "/schedule?source=%1$s&name=%1$s".formatted(name),
              "/limits",
              "/keys",
              "/payload?task=" + task,
              "/request?source=%1$s&id=%1$s".formatted(name))) {
        browser.open(console.address() + page);
        assertThat(browser.text("main")).as(page).contains(EVIL);
        assertThat(browser.run("return document.querySelectorAll('main img').length"))
            .as(page)
            .isEqualTo(0L);
      }
    }
  }

  /** Another site can give its own name this host's address. */
  @Test
  void anUnknownNameOfThisHostIsRefused() throws Exception {
    assertThat(statusFor("evil.example")).contains(" 421 ");
    assertThat(statusFor("ops.example:9480")).contains(" 200 ");
    assertThat(statusFor("[::1]:9480")).contains(" 200 ");
  }

  private String statusFor(String host) throws Exception {
    URI address = URI.create(console.address());
    try (Socket socket = new Socket(address.getHost(), address.getPort())) {
      socket
          .getOutputStream()
          .write(("GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n").getBytes(UTF_8));
      return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
    }
  }

  @Test
  void onlyItsOwnPagesChangeAnything() throws Exception {
    HttpRequest.Builder foreign =
        request("/pause").POST(BodyPublishers.ofString("scope=kind&name=contract.send"));
    assertThat(send(foreign.copy()).statusCode()).isEqualTo(403);
    assertThat(send(foreign.copy().header("Sec-Fetch-Site", "cross-site")).statusCode())
        .isEqualTo(403);
    assertThat(send(foreign.copy().header("Origin", "http://evil.example")).statusCode())
        .isEqualTo(403);
    assertThat(db.number("select count(*) from escapement.paused")).isOne();
  }

  @Test
  void withoutAnOperatorPeopleMayOnlyLook() throws Exception {
    console.close();
    console = open(null, "127.0.0.1:0", null, "");
    for (String page : PAGES) {
      HttpResponse<String> answer = get(page);
      assertThat(answer.statusCode()).isEqualTo(200);
      assertThat(answer.body())
          .contains("is read-only")
          .doesNotContain("name=\"change\"", "name=\"reason\"", "action=\"/p", "/payload");
    }
    assertThat(post("/resume", "scope=kind&name=stock.count").statusCode()).isEqualTo(403);
    for (String path : List.of("/tasks", "/schedule", "/limit")) {
      assertThat(post(path, "change=CANCEL").statusCode()).isEqualTo(403);
    }
    assertThat(get("/payload?task=1").statusCode()).isEqualTo(403);
    assertThat(get("/result?task=1").statusCode()).isEqualTo(403);
  }

  @Test
  void thePasswordFileIsReadAsEditorsSaveIt(@TempDir Path scratch) throws Exception {
    Path passwords =
        Files.writeString(scratch.resolve("people"), "anna:a\nzoë:sécret\n", ISO_8859_1);
    Files.setPosixFilePermissions(passwords, PosixFilePermissions.fromString("rw-------"));
    assertThatThrownBy(() -> open(null, "127.0.0.1:0", passwords, ""))
        .hasMessageStartingWith("console.passwords: " + passwords + ":2: ")
        .hasMessageEndingWith("save the file as UTF-8");
    Files.writeString(passwords, "\uFEFFanna:a\r\n \r\n#bob:b\r\n\uFEFFzoë:sécret\r\n", UTF_16LE);
    console.close();
    console = open(db.config(), "127.0.0.1:0", passwords, "");
    for (String person : List.of("anna:a", "zoë:sécret")) {
      String login = Base64.getEncoder().encodeToString(person.getBytes(UTF_8));
      assertThat(send(request("/").header("Authorization", "Basic " + login)).body())
          .contains("You are " + person.split(":", -1)[0]);
    }
    String comment = Base64.getEncoder().encodeToString("#bob:b".getBytes(UTF_8));
    assertThat(send(request("/").header("Authorization", "Basic " + comment)).statusCode())
        .isEqualTo(401);
  }

  @Test
  void othersMustSayWhoTheyAre(@TempDir Path scratch) throws Exception {
    assertThatThrownBy(() -> open(null, "0.0.0.0:0", null, ""))
        .hasMessageStartingWith("console.listen is 0.0.0.0:0, which others can reach; set ");
    Path passwords = Files.writeString(scratch.resolve("people"), "anna:secret\n");
    Files.setPosixFilePermissions(passwords, PosixFilePermissions.fromString("rw-r--r--"));
    assertThatThrownBy(() -> open(null, "0.0.0.0:0", passwords, ""))
        .hasMessageContaining("run chmod 600 ");
    Files.setPosixFilePermissions(passwords, PosixFilePermissions.fromString("rw-------"));
    console.close();
    console = open(db.config(), "127.0.0.1:0", passwords, "");
    assertThat(get("/").statusCode()).isEqualTo(401);
    String wrong = Base64.getEncoder().encodeToString("anna:guess".getBytes(UTF_8));
    assertThat(send(request("/").header("Authorization", "Basic " + wrong)).statusCode())
        .isEqualTo(401);
    assertThatThrownBy(() -> open(null, "127.0.0.1:0", passwords, "127.0.0.1"))
        .hasMessageContaining("are both set");
    String login = Base64.getEncoder().encodeToString("anna:secret".getBytes(UTF_8));
    assertThat(send(request("/").header("Authorization", "Basic " + login)).body())
        .contains("You are anna");
    console.close();
    console = open(db.config(), "127.0.0.1:0", null, "127.0.0.1");
    assertThat(get("/").statusCode()).isEqualTo(403);
    assertThat(send(request("/").header("X-Forwarded-User", "otto")).body())
        .contains("You are otto");
    HttpRequest.Builder two = request("/").header("X-Forwarded-User", "otto");
    assertThat(send(two.header("X-Forwarded-User", "anna")).statusCode()).isEqualTo(403);
    console.close();
    console = open(db.config(), "127.0.0.1:0", null, "192.0.2.1");
    assertThat(send(request("/").header("X-Forwarded-User", "otto")).statusCode()).isEqualTo(403);
  }

  /** With {@code -Dpictures=true}, it leaves pictures of all pages in {@code target/pictures}. */
  @Test
  void everyPageFitsTheScreenInBothThemes() throws Exception {
    Path pictures = Files.createDirectories(Path.of("target/pictures"));
    for (boolean dark : new boolean[] {false, true}) {
      try (Browser browser = Browser.start(dark)) {
        for (String page : PAGES) {
          browser.open(console.address() + page);
          String name = page.equals("/") ? "overview" : page.replaceAll("^/|\\W.*?=|\\W", "");
          for (int width : new int[] {400, 1280}) {
            browser.resize(width, 800);
            // The page follows its window a moment later, and the window has a minimum width.
            await().until(() -> ((Long) browser.run("return innerWidth") < 800) == (width < 800));
            Path file = pictures.resolve(name + "-" + width + (dark ? "-dark" : "") + ".png");
            long excess =
                (Long) browser.run("return document.documentElement.scrollWidth - innerWidth");
            if (excess > 0 || Boolean.getBoolean("pictures")) {
              browser.screenshot(file);
            }
            assertThat(excess).as("%s is too wide, see %s", page, file).isNotPositive();
          }
        }
      }
    }
  }

  private HttpRequest.Builder request(String page) {
    return HttpRequest.newBuilder(URI.create(console.address() + page));
  }

  private HttpResponse<String> get(String page) throws Exception {
    return send(request(page));
  }

  private HttpResponse<String> post(String page, String form) throws Exception {
    return send(
        request(page).header("Sec-Fetch-Site", "same-origin").POST(BodyPublishers.ofString(form)));
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), BodyHandlers.ofString());
  }
}
