package io.escapement.ledger.dispatch;

import io.escapement.ledger.Limits;
import io.escapement.ledger.Sql;
import io.escapement.ledger.Texts;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The calls of a dispatcher's Kafka channels. */
public final class RecordCalls {
  /** A Kafka channel, and a queue in which its tasks can wait. */
  public record KafkaRoute(String channel, String queue) {}

  /** A record that is due again or, without a task, a key that has unpublished due records. */
  public record Resumed(long key, @Nullable String queue, Horizon.@Nullable Entry task) {}

  /** A target topic that has refused a record, and the time until its next probe. */
  public record RefusedTopic(String channel, String topic, long waitMicros) {}

  private final Sql sql;

  RecordCalls(Sql sql) {
    this.sql = sql;
  }

  /** Those that the login may claim. */
  public List<KafkaRoute> routes() {
    return sql.list(KafkaRoute.class, "select * from escapement.internal_kafka_channels()");
  }

  /** Claims defer the topic's records from now on. {@code problem} has the cause and the fix. */
  public void refuseTopic(String channel, String topic, String problem, String process) {
    sql.one(
        String.class,
        "select escapement.internal_refuse_topic(?, ?, ?, ?)::text",
        channel,
        topic,
        Texts.storable(problem, Limits.DETAIL_BYTES),
        process);
  }

  /** Those first that are to be probed next. */
  public List<RefusedTopic> refusedTopics(Collection<String> channels) {
    return sql.list(
        RefusedTopic.class,
        "select * from escapement.internal_refused_topics(?)",
        Sql.array("text", channels));
  }

  /** Releases the next records of a topic that seems to work. */
  public void resumeTopic(String channel, String topic, String process) {
    sql.one(
        String.class,
        "select escapement.internal_resume_topic(?, ?, ?)::text",
        channel,
        topic,
        process);
  }

  /** Makes the postponed records of some keys due, if they are next in their key's order. */
  public List<Resumed> resume(Collection<Long> keys, int limitPerKey) {
    return sql.list(
        Resumed.class,
        "select *, false from escapement.internal_resume_records(?, ?)",
        Sql.array("int8", keys),
        limitPerKey);
  }
}
