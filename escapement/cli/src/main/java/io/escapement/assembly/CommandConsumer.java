package io.escapement.assembly;

import io.escapement.compat.JmxBean;
import io.escapement.config.ConfigException;
import io.escapement.ingest.IngestAssembly;
import io.escapement.ingest.IngestConfig;
import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.operations.OperatorLedger;
import java.util.Map;

/** Executes operator commands from Kafka, on its own connection with the operator's role. */
final class CommandConsumer implements AutoCloseable {

  private final OperatorLedger ledger;
  private final IngestAssembly consumer;
  private final JmxBean bean;

  /** Connects to the ledger; {@link #startBeside} starts to consume. */
  CommandConsumer(LedgerConfig ledgerConfig, Map<String, String> kafka, TopicNames topics) {
    this.ledger = connect(ledgerConfig);
    try {
      IngestConfig config = IngestConfig.ofCommands(topics);
      this.consumer = new IngestAssembly(ledger, kafka, topics, config);
      this.bean = JmxBean.ingest(config.group(), consumer::health);
    } catch (RuntimeException e) {
      ledger.close();
      throw e;
    }
  }

  private static OperatorLedger connect(LedgerConfig config) {
    try {
      return new OperatorLedger(config);
    } catch (LedgerUnavailableException e) {
      if (ConnectionFailures.isOutage(e)) {
        throw e;
      }
      throw new ConfigException(
          e.getMessage() + "; or set ingest.commands=false to execute no commands in this process",
          e);
    }
  }

  /** Starts the consumer. Its errors and its failure are included in ingest's report. */
  void startBeside(IngestAssembly ingest) {
    ingest.reportAlso(consumer);
    consumer.start();
  }

  @Override
  public void close() {
    consumer.close();
    bean.close();
    ledger.close();
  }
}
