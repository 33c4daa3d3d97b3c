package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.TestLedger;
import io.escapement.tasks.Tasks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Tag("long")
class ServerWatchPostgresTest {
  @RegisterExtension final TestLedger db = TestLedger.create();

  @Test
  void anApplicationThatOnlySchedulesLearnsThatNoServerRuns() {
    db.execute("select escapement.setup_application('watching_shop')");
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscapementAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class))
        .withPropertyValues(
            "spring.application.name=watching_shop",
            "spring.datasource.url=" + db.config().url(),
            "spring.datasource.username=watching_shop",
            "escapement.dispatcher.enabled=false")
        .withBean(Scheduling.class)
        .run(
            context -> {
              HealthIndicator indicator = context.getBean(HealthIndicator.class);
              await()
                  .untilAsserted(
                      () ->
                          assertThat(String.valueOf(indicator.health()))
                              .contains(
                                  "UP {noServer=no ingest and no relay",
                                  "escapement.server.enabled=true"));
              await()
                  .until(
                      () -> {
                        report("ingest", "RUNNING");
                        report("relay", "LEADER");
                        return indicator.health().getDetails().isEmpty();
                      });
            });
  }

  record Scheduling(Tasks tasks) {}

  @Test
  void aStandbyCountsOnlyIfItCanTakeOver() {
    String missing = "select escapement.internal_missing_parts()";
    report("relay", "STANDBY");
    assertThat(db.column(missing)).containsExactly("ingest");
    report("relay", "WAITING");
    assertThat(db.column(missing)).containsExactly("ingest", "relay");
  }

  private void report(String part, String state) {
    db.execute(
        "select escapement.report_process(gen_random_uuid(), '%s', 'host', 1, '1', '%s', 0, '{}', '{}', '{}', '{}', '{}', '{}', '{}')"
            .formatted(part, state));
  }
}
