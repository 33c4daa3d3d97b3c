package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The next step of a problem fits how the installation runs the work. */
class AdvicePostgresTest {
  private static final String JAVA = "1.0";
  private static final String WORKER = "worker";

  @RegisterExtension private final TestLedger db = TestLedger.reused();

  @Test
  void aDeclaredKindNeedsItsApplication() {
    due("remind", "declare_kind('/shop', 'remind', 'shop')");
    run("declare_kind('/mailer', 'mail', 'mailer')");
    runs(JAVA, "mailer", "mail", "local");

    assertThat(advice("NO_HANDLER"))
        .contains("start the application /shop", "escapement cancel --kind remind")
        .doesNotContain("handlers/", "escapement dispatch", "TaskKind");
  }

  @Test
  void anApplicationThatRunsWithoutTheKindMayHaveRenamedIt() {
    due("remind", "declare_kind('/shop', 'remind', 'shop')");
    run("declare_kind('/shop', 'renamed', 'shop')");
    runs(JAVA, "shop", "renamed", "local");
    assertThat(advice("NO_HANDLER"))
        .contains("/shop", "@TaskKind(formerNames = \"remind\")")
        .doesNotContain("handlers/", "escapement dispatch");

    db.execute("delete from escapement.process");
    runs(WORKER, "shop", "renamed", "local");
    assertThat(advice("NO_HANDLER"))
        .contains("the workers of /shop")
        .doesNotContain("handlers/", "escapement dispatch", "TaskKind");
  }

  @Test
  void aProcessThatHasTheHandlerOnlyLacksTheQueue() {
    due("remind", "declare_kind('/shop', 'remind', 'moved')");
    runs(JAVA, "shop", "remind", "local");
    assertThat(advice("NO_HANDLER"))
        .contains("dispatcher on web1", "does not serve the queue moved")
        .contains("escapement.dispatcher.queues")
        .doesNotContain("no dispatcher has");

    db.execute("delete from escapement.process");
    runs(WORKER, "shop", "remind", "local");
    assertThat(advice("NO_HANDLER"))
        .contains("worker on web1", "does not serve the queue moved")
        .doesNotContain("dispatcher");
  }

  @Test
  void aChannelNeedsWhoeverHasDefinedIt() {
    run("internal_declare_channel('/shop', 'pay', 'OPAQUE', '1 s')");
    due("charge", "declare_kind('/shop', 'charge', 'shop', 'pay')");
    runs(JAVA, "default", "work", "local");
    assertThat(advice("NO_HANDLER")).contains("start the application /shop");

    db.execute("delete from escapement.channel_declaration");
    assertThat(advice("NO_HANDLER"))
        .contains("the channel pay", "dispatcher.channels", "/shop")
        .doesNotContain("handlers/");
  }

  @Test
  void anOperatorsKindNeedsAWorkerOrAJar() {
    due("work", "null");
    runs(JAVA, "default", "other", "local");
    assertThat(advice("NO_HANDLER")).contains("handlers/", "escapement dispatch");
  }

  @Test
  void lateWorkOfAnApplicationNeedsAnotherInstance() {
    due("remind", "declare_kind('/shop', 'remind', 'shop')");
    runs(JAVA, "shop", "remind", "local");
    assertThat(advice("WORK_LATE")).endsWith("-> start another instance of /shop");
  }

  @Test
  void aMissingDispatcherIsAnApplicationIfThatHasDeclaredTheKinds() {
    assertThat(advice("NO_DISPATCHER")).endsWith("-> start one: escapement dispatch");
    run("declare_kind('/shop', 'remind', 'shop')");
    assertThat(advice("NO_DISPATCHER")).contains("the application /shop", "escapement dispatch");
    run("retire_kind('work')");
    assertThat(advice("NO_DISPATCHER")).endsWith("-> start the application /shop");
  }

  @Test
  void anApplicationThatWasSetUpWithTheServerRunsIngestAndTheRelay() {
    run("setup_application('advice_plain'), setup_application('advice_host')");
    db.execute("revoke escapement_ingest, escapement_relay from advice_host");
    assertThat(advice("NO_RELAY")).endsWith("-> start one: escapement relay");

    db.execute(new ApplicationSetup("advice_host", "advice_host", true).script(false));
    for (String problem : new String[] {"NO_INGEST", "NO_RELAY"}) {
      assertThat(advice(problem))
          .contains("start the application /advice_host with escapement.server.enabled=true")
          .doesNotContain("advice_plain");
    }
  }

  private void run(String calls) {
    db.execute("set local search_path = escapement; select " + calls);
  }

  private void due(String kind, String definition) {
    run(definition);
    run("submit('/shop', '1', 'acme', '" + kind + "', 'x')");
    db.execute("update escapement.task set due_at = now() - interval '11 seconds'");
  }

  /** Reports a process that does not fall silent. */
  private void runs(String version, String queue, String kind, String channel) {
    run(
        """
        report_process(gen_random_uuid(), 'dispatcher', 'web1', 1, '%s', 'RUNNING', 0, '{%s}', '{%s}',
          '{%s}', '{}', '{}', '{}', '{}')"""
            .formatted(version, queue, kind, channel));
    db.execute("update escapement.process set seen_at = now() + interval '1 hour'");
  }

  private String advice(String problem) {
    return db.column(
            "select detail || ' -> ' || next_step from escapement.problems() where problem = '%s'"
                .formatted(problem))
        .getFirst();
  }
}
