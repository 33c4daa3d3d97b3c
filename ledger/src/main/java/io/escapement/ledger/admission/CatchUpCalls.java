package io.escapement.ledger.admission;

import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.Sql;
import io.escapement.ledger.admission.CommandRecord.Command;
import java.time.Instant;
import java.util.List;
import java.util.Map;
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
      String topic,
      UUID topicId,
      int partition,
      long readTo,
      boolean held,
      boolean defers,
      Instant clock) {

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

  /**
   * A topic of delayed records.
   *
   * @param checkAt when the ledger needs to know how far it is read
   * @param clock the database's time
   */
  public record RecordSource(String topic, Instant checkAt, Instant clock) {}

  private final Sql sql;

  CatchUpCalls(Sql sql) {
    this.sql = sql;
  }

  public List<PartitionBehind> partitionsBehind() {
    return sql.list(
        PartitionBehind.class,
        "select topic, topic_id, partition, read_to, held, defers, clock from escapement.partitions_behind()");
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

  /** The same for a topic of delayed records. {@code withIds} may cancel or replace others. */
  public void readRecordsAhead(PositionAdvance range, List<Submission.Request> withIds) {
    if (!withIds.isEmpty()) {
      sql.one(
          String.class,
          "select escapement.internal_read_records_ahead(?, ?, ?, ?, ?, ?, ?, ?, ?, ?)::text",
          range.partition().topicId(),
          range.partition().partition(),
          Sql.array("int8", withIds.stream().map(Submission.Request::offset).toList()),
          Sql.array("text", withIds.stream().map(Submission.Request::namespace).toList()),
          Sql.array("text", withIds.stream().map(Submission.Request::id).toList()),
          Sql.array("text", withIds.stream().map(Submission.Request::tenant).toList()),
          Sql.array("text", withIds.stream().map(Submission.Request::kind).toList()),
          Sql.array("text", withIds.stream().map(Submission.Request::subject).toList()),
          Sql.array(
              "int8", withIds.stream().map(one -> IngestLedger.micros(one.issuedAt())).toList()),
          Sql.array("bool", withIds.stream().map(one -> one.value().length == 0).toList()));
    }
    readAhead(range, null, List.of());
  }

  public List<RecordSource> recordSources(List<String> topics) {
    return sql.list(
        RecordSource.class,
        "select * from escapement.internal_record_sources(?)",
        Sql.array("text", topics));
  }

  /**
   * Returns whether ingest has reached some end offsets of a topic. If so, its records that were
   * due by {@code at} can be published.
   *
   * @param ends read at the time {@code at} or later
   */
  public boolean recordsRead(String topic, Map<PartitionKey, Long> ends, Instant at) {
    List<PartitionKey> keys = List.copyOf(ends.keySet());
    return sql.one(
        Boolean.class,
        "select escapement.internal_records_read(?, ?::uuid, ?, ?, ?)",
        topic,
        keys.isEmpty() ? null : keys.getFirst().topicId(),
        Sql.array("int4", keys.stream().map(PartitionKey::partition).toList()),
        Sql.array("int8", keys.stream().map(ends::get).toList()),
        at);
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
