package io.escapement.ledger.dispatch;

import io.escapement.ledger.Sql;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The calls of a dispatcher's Kafka channels. */
public final class RecordCalls {
  /** A Kafka channel, and a queue in which its tasks can wait. */
  public record KafkaRoute(String channel, String queue) {}

  /** A record that is due again or, without a task, a key that has unpublished due records. */
  public record Resumed(long key, @Nullable String queue, Horizon.@Nullable Entry task) {}

  private final Sql sql;

  RecordCalls(Sql sql) {
    this.sql = sql;
  }

  /** Those that the login may claim. */
  public List<KafkaRoute> routes() {
    return sql.list(KafkaRoute.class, "select * from escapement.internal_kafka_channels()");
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
