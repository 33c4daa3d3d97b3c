package io.escapement.ledger;

import io.escapement.ledger.dispatch.Forgotten;
import io.escapement.ledger.operations.Attribution;
import io.escapement.ledger.operations.OperatorLedger;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The operator functions, and the filters, that only tests call from Java. */
public final class TestOperator extends OperatorLedger {

  private record TaskResult(long task, String result) {}

  public TestOperator(LedgerConfig config) {
    super(config);
  }

  TestOperator(LedgerConfig config, MeterRegistry registry) {
    super(config, registry);
  }

  /** On connections that have taken the role. */
  TestOperator(DataSource source) {
    super(source);
  }

  /** A channel that takes keys and remembers them for some time; null: for ever. */
  public static ChannelDefinition idempotent(
      String name, Duration timeout, @Nullable Duration keyRetention) {
    return new ChannelDefinition(name, Contract.IDEMPOTENT, timeout, null, keyRetention);
  }

  /** A channel that can be asked what it has accepted. */
  public static ChannelDefinition queryable(String name, Duration timeout, Duration settle) {
    return new ChannelDefinition(name, Contract.QUERYABLE, timeout, settle, null);
  }

  /** A channel that promises nothing. */
  public static ChannelDefinition opaque(String name, Duration timeout) {
    return new ChannelDefinition(name, Contract.OPAQUE, timeout, null, null);
  }

  public void defineChannel(ChannelDefinition channel, String reason) {
    run(
        "select escapement.define_channel(?, ?, ?, ?, ?, ?)",
        channel.name(),
        channel.contract().name(),
        channel.timeout(),
        channel.settle(),
        channel.keyRetention(),
        reason);
  }

  public void defineKind(KindDefinition kind, String reason) {
    run(
        "select escapement.define_kind(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
        kind.name(),
        kind.queue(),
        Sql.array("text", kind.channels()),
        kind.routing().name(),
        kind.maxAttempts(),
        kind.lease(),
        kind.timeout(),
        kind.backoffBase(),
        kind.backoffCap(),
        kind.backoffJitter(),
        kind.exhaustion().name(),
        reason);
  }

  /** Whether the preference's version was above the stored one. */
  public boolean setPreference(Preference preference, String reason) {
    return word(
            "set_preference(?, ?, ?, ?, ?, ?, ?)",
            preference.tenant(),
            preference.subject(),
            preference.channel(),
            preference.address(),
            preference.enabled(),
            preference.version(),
            reason)
        .equals("SET");
  }

  public void setLimits(long maxTasks, long maxBytes, String reason) {
    run("select escapement.set_limits(?, ?, ?)", maxTasks, maxBytes, reason);
  }

  public void setTenant(String tenant, long maxTasks, long maxBytes, int weight, String reason) {
    run("select escapement.set_tenant(?, ?, ?, ?, ?)", tenant, maxTasks, maxBytes, weight, reason);
  }

  public String quarantine(long task, String reason) {
    return word("quarantine(?, ?)", task, reason);
  }

  public String reschedule(long task, int attempt, Instant due, String reason) {
    return word("reschedule(?, ?, ?, ?)", task, attempt, due, reason);
  }

  /** The results by task; what is null in the filter is any. */
  public Map<Long, String> redriveAll(
      @Nullable String kind,
      @Nullable String channel,
      @Nullable String lastOutcome,
      int limit,
      String reason) {
    return results("redrive_all(?, ?, ?, ?, ?)", kind, channel, lastOutcome, limit, reason);
  }

  /** The results by task; what is null in the filter is any. */
  public Map<Long, String> resolveAll(
      String resolution,
      @Nullable String kind,
      @Nullable String channel,
      @Nullable String lastOutcome,
      int limit,
      String note) {
    return results(
        "resolve_all(?, ?, ?, ?, ?, ?)", resolution, kind, channel, lastOutcome, limit, note);
  }

  public String movePosition(PartitionKey partition, long expected, long position, String reason) {
    return word(
        "move_position(?, ?, ?, ?, ?)",
        partition.topicId(),
        partition.partition(),
        expected,
        position,
        reason);
  }

  public Forgotten retire(int limit, String reason) {
    return sql.one(
        Forgotten.class,
        "select intents, tasks, at_end from escapement.retire(?, ?)",
        limit,
        reason);
  }

  public List<CancelAnswer> cancel(
      String namespace, String id, boolean unstartedOnly, String reason) {
    return sql.list(
        CancelAnswer.class,
        "select coalesce(task_id, 0), result from escapement.cancel(?, ?, ?, ?)",
        namespace,
        id,
        reason,
        unstartedOnly);
  }

  /** Runs any query the way that an operation runs in a person's name. */
  List<String> runAs(String person, String query, @Nullable Object... arguments) {
    return call(String.class, new Attribution(person, null), query, arguments);
  }

  public boolean applyDeltas() {
    return sql.one(Boolean.class, "select escapement.fold()");
  }

  private String word(String call, @Nullable Object... arguments) {
    return sql.one(String.class, "select escapement." + call, arguments);
  }

  private Map<Long, String> results(String call, @Nullable Object... arguments) {
    Map<Long, String> results = new LinkedHashMap<>();
    sql.list(TaskResult.class, "select task_id, result from escapement." + call, arguments)
        .forEach(one -> results.put(one.task(), one.result()));
    return results;
  }
}
