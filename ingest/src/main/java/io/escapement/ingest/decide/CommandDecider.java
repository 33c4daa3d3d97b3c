package io.escapement.ingest.decide;

import io.escapement.ingest.read.CommandReader;
import io.escapement.ingest.read.WireText;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;
import io.escapement.ledger.admission.CommandAnswer;
import io.escapement.ledger.admission.CommandRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Lets the ledger execute commands, each in its own transaction.
 *
 * <p>A command is refused if the ledger can't store it. An operator's command is also refused if it
 * has repeatedly exceeded the time limit of a statement, because it would block the commands behind
 * it.
 */
public final class CommandDecider implements Decider {

  private static final Logger LOG = LoggerFactory.getLogger(CommandDecider.class);

  private static final String QUERY_CANCELED = "57014";
  private static final int MAX_TIMEOUTS = 3;

  /** How often the command at an offset has taken too long. */
  private record Timeouts(long offset, int count) {}

  private final Function<CommandRecord, CommandAnswer> ledger;
  private final boolean ofApplications;
  private final IngestStats stats;
  private final Map<TopicPartition, Timeouts> timeouts = new HashMap<>();

  private CommandDecider(
      Function<CommandRecord, CommandAnswer> ledger, boolean ofApplications, IngestStats stats) {
    this.ledger = ledger;
    this.ofApplications = ofApplications;
    this.stats = stats;
  }

  /**
   * Creates a decider for the commands topic.
   *
   * @param ledger executes a command and moves the position
   */
  public static CommandDecider ofOperators(
      Function<CommandRecord, CommandAnswer> ledger, IngestStats stats) {
    return new CommandDecider(ledger, false, stats);
  }

  /** Creates a decider for commands on requests topics. */
  static CommandDecider ofApplications(
      Function<CommandRecord, CommandAnswer> ledger, IngestStats stats) {
    return new CommandDecider(ledger, true, stats);
  }

  @Override
  public Callable<BatchResult> prepare(List<PartitionBatch> batch, int maxPayloadBytes) {
    CommandReader reader = new CommandReader(maxPayloadBytes);
    return () -> {
      BatchResult result = new BatchResult();
      batch.forEach(part -> execute(part, reader, result));
      return result;
    };
  }

  private void execute(PartitionBatch part, CommandReader reader, BatchResult result) {
    List<ConsumerRecord<byte[], byte[]>> records = part.records();
    if (records.size() > 1) {
      throw new IllegalArgumentException("commands are executed one by one");
    }
    CommandAnswer answer =
        records.isEmpty()
            ? ledger.apply(new CommandRecord.Nothing(part.advance()))
            : execute(records.getFirst(), part, reader);
    if (answer instanceof CommandAnswer.Fenced) {
      result.fenced().add(part);
      return;
    }
    result
        .committed()
        .add(new BatchResult.Committed(part, records.size(), part.advance().next(), null));
    if (answer instanceof CommandAnswer.Decided decided) {
      timeouts.remove(part.partition());
      stats.decided(decided.decision().wireName());
      stats.committed(records);
      LOG.atLevel(ofApplications ? Level.DEBUG : Level.INFO)
          .log(
              "{} at offset {}: {}{}",
              part.partition(),
              records.getFirst().offset(),
              decided.decision().wireName(),
              decided.reason() == null ? "" : ", " + WireText.shorten(decided.reason()));
    }
  }

  private CommandAnswer execute(
      ConsumerRecord<byte[], byte[]> record, PartitionBatch part, CommandReader reader) {
    String reason;
    try {
      return ledger.apply(reader.read(record, part.advance()));
    } catch (LedgerException e) {
      if (e.blamesContent()) {
        reason = "record: the ledger can't store it (SQLSTATE " + e.sqlState() + ")";
      } else {
        boolean counts = !ofApplications && QUERY_CANCELED.equals(e.sqlState());
        if (!counts || countTimeout(part.partition(), record.offset()) < MAX_TIMEOUTS) {
          throw e;
        }
        reason =
            "command: exceeded the statement timeout "
                + MAX_TIMEOUTS
                + " times; split it into smaller commands";
      }
      LOG.error(
          "{}-{} at offset {} can't be executed and is refused: {}",
          record.topic(),
          record.partition(),
          record.offset(),
          Texts.oneLine(e));
    }
    return reader.refuse(record, part.advance(), reason, ledger);
  }

  private int countTimeout(TopicPartition partition, long offset) {
    return timeouts
        .merge(
            partition,
            new Timeouts(offset, 1),
            (last, one) -> last.offset() == offset ? new Timeouts(offset, last.count() + 1) : one)
        .count();
  }
}
