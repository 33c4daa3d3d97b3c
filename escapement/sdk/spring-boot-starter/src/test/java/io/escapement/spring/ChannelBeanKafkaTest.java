package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.SendResult;
import io.escapement.api.Snooze;
import io.escapement.config.Config;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestLedger;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** An application with a plain {@link Channel} bean, and without a DataSource. */
@Tag("long")
class ChannelBeanKafkaTest {

  record Fax(String name) implements Channel {
    @Override
    public SendResult send(Call call) {
      throw new Snooze(Duration.ofHours(1));
    }
  }

  @RegisterExtension final TestLedger db = TestLedger.create();

  @Test
  void propertiesDeclareItsContractAndItsSnoozeIsAnUnknownOutcome() {
    db.execute("select escapement.setup_application('faxes')");
    String brokers = TestBroker.bootstrapServers();
    Config config =
        Config.of(
            Map.of(
                "kafka.bootstrap-servers",
                brokers,
                "topics.partitions",
                "1",
                "topics.prefix",
                "faxes"));
    try (Cluster cluster = Cluster.connect(config)) {
      new Topics(cluster, config).create(List.of("default"), List.of(), 1024);
    }
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscapementAutoConfiguration.class))
        .withBean(Fax.class, () -> new Fax("fax"))
        .withPropertyValues(
            "spring.application.name=faxes",
            "escapement.ledger.url=" + db.config().url(),
            "escapement.ledger.user=faxes",
            "escapement.kafka.bootstrap-servers=" + brokers,
            "escapement.topics.prefix=faxes",
            "escapement.dispatcher.sweep=100ms",
            "escapement.channels.fax.contract=opaque")
        .run(
            context -> {
              assertThat(context).hasNotFailed();
              assertThat(first("select contract from escapement.channel where name = 'fax'"))
                  .isEqualTo("OPAQUE");
              db.execute(
                  """
                  select escapement.define_kind('faxes.page', p_channels => '{fax}', p_lease => '1 min');
                  select escapement.submit('/faxes', '1', 'faxes', 'faxes.page', '{}')""");
              assertThat(first("select outcome from escapement.attempt")).isEqualTo("IO_ERROR");
              assertThat(first("select state from escapement.task where due_at is null"))
                  .isEqualTo("UNKNOWN");
            });
  }

  @Test
  void itRunsTasksAndReportsTheOutageIfItStartsWithoutKafka() {
    db.execute("select escapement.setup_application('pagers')");
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscapementAutoConfiguration.class))
        .withBean(Fax.class, () -> new Fax("fax"))
        .withPropertyValues(
            "spring.application.name=pagers",
            "escapement.ledger.url=" + db.config().url(),
            "escapement.ledger.user=pagers",
            "escapement.kafka.bootstrap-servers=" + ClosedPort.ADDRESS,
            "escapement.kafka.timeout=1s",
            "escapement.channels.fax.contract=opaque")
        .run(
            context -> {
              db.execute(
                  """
                  select escapement.define_kind('pagers.page', p_channels => '{fax}', p_lease => '1 min');
                  select escapement.submit('/pagers', '1', 'pagers', 'pagers.page', '{}')""");
              assertThat(first("select outcome from escapement.attempt")).isEqualTo("IO_ERROR");
              ApplicationDispatcher dispatcher = context.getBean(ApplicationDispatcher.class);
              assertThat(dispatcher.stats().orElseThrow().troubles())
                  .containsOnlyKeys(ProcessReport.KAFKA_AWAY);
              assertThat(dispatcher.isBroken()).isFalse();
            });
  }

  private String first(String query) {
    return await().until(() -> db.column(query), rows -> !rows.isEmpty()).getFirst();
  }
}
