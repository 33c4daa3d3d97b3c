package io.escapement.ledger.admission;

import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.Sql;
import io.escapement.ledger.admission.CommandRecord.Command;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Ingest's calls for deferred tasks, stored commands and keys. */
public final class CatchUpCalls {

  /** The answer for a stored command that got no new receipt. */
  public static final String PASSED = "passed";

  /**
   * A partition that is held or has deferred tasks.
   *
   * @param readTo all commands before this offset are executed or stored
   * @param clock the database's time
   */
  public record PartitionBehind(
      String topic, UUID topicId, int partition, long readTo, boolean defers, Instant clock) {

    public PartitionKey key() {
      return new PartitionKey(topic, topicId, partition);
    }
  }

  /**
   * What {@link #advanceKeys} has done.
   *
   * @param tasks how many have become the first of their keys
   * @param more whether there may be more to do now
   */
  public record PromotedTasks(long tasks, boolean more) {}

  private final Sql sql;

  CatchUpCalls(Sql sql) {
    this.sql = sql;
  }

  public List<PartitionBehind> partitionsBehind() {
    return sql.list(
        PartitionBehind.class,
        "select topic, topic_id, partition, read_to, defers, clock from escapement.partitions_behind()");
  }

  /**
   * Releases deferred tasks, and returns how many.
   *
   * @param end the partition's end offset, read at the time {@code at} or later
   */
  public int release(PartitionKey key, long end, Instant at, int limit) {
    return sql.one(
        Integer.class,
        "select escapement.release_deferred(?, ?, ?, ?, ?)",
        key.topicId(),
        key.partition(),
        end,
        at,
        limit);
  }

  /**
   * Stores the commands of a range of offsets behind a held record.
   *
   * @param tenant whose topic it is; null for the shared topic
   */
  public void readAhead(PositionAdvance range, @Nullable String tenant, List<Command> commands) {
    sql.one(
        String.class,
        "select escapement.read_ahead(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)::text",
        range.partition().topicId(),
        range.partition().partition(),
        range.expected(),
        range.next(),
        tenant,
        Sql.array("int8", commands.stream().map(Command::offset).toList()),
        Sql.array("text", commands.stream().map(Command::source).toList()),
        Sql.array("text", commands.stream().map(Command::id).toList()),
        Sql.array("text", commands.stream().map(Command::type).toList()),
        Sql.array("text", commands.stream().map(Command::data).toList()),
        Sql.array("bytea", commands.stream().map(Command::value).toList()),
        Sql.array("bytea", commands.stream().map(c -> c.envelope().encode()).toList()),
        Sql.array("int8", commands.stream().map(c -> IngestLedger.micros(c.issuedAt())).toList()));
  }

  /** Gives a due time and a hint to the tasks that have become the first of their keys. */
  public PromotedTasks advanceKeys(int limit) {
    return sql.one(
        PromotedTasks.class,
        """
        select count(task_id), bool_or(more)
        from escapement.advance_keys(?)""",
        limit);
  }

  /** Tries one stored command. Returns its decision or {@link #PASSED}; empty if none is ready. */
  public Optional<String> runStoredCommand() {
    return sql.list(String.class, "select escapement.run_stored_command()").stream().findFirst();
  }
}
