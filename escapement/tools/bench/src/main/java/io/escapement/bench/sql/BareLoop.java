package io.escapement.bench.sql;

import java.nio.charset.StandardCharsets;
import java.sql.Array;
import java.sql.Connection;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.function.Supplier;

/**
 * The lower bound for the cost of ingest: writes the same rows (intents, tasks, budgets and one
 * outbox row per transaction) with one connection. It parses no records and checks no positions,
 * identities and limits.
 */
public final class BareLoop implements AutoCloseable {

  /**
   * The content of the rows.
   *
   * @param tenants number of tenants, named {@code tenant-0} and so on
   * @param topic in the receipts
   * @param partitions of the topic
   */
  public record Shape(
      String source, String kind, int tenants, int valueBytes, String topic, int partitions) {

    public String tenant(long number) {
      return "tenant-" + number % tenants;
    }
  }

  private static final String CONTENT_TYPE = "application/octet-stream";
  private static final int SLOTS = 256;

  private final BenchSql sql;
  private final Shape shape;
  private final byte[] value;
  private long nextTask;

  /** The first task id must be greater than those of the sequence. */
  BareLoop(BenchSql sql, Shape shape, long firstTask) {
    this.sql = sql.begin(Connection.TRANSACTION_READ_COMMITTED);
    this.shape = shape;
    this.value = "x".repeat(shape.valueBytes()).getBytes(StandardCharsets.UTF_8);
    this.nextTask = firstTask;
  }

  public void commit(Supplier<String> eventIds, int batch) {
    Rows rows = new Rows(eventIds, batch);
    Array ids = sql.array("int8", rows.ids);
    Array tenants = sql.array("text", rows.tenants);
    Array slots = sql.array("int2", rows.slots);
    sql.update(
        "bare_intent",
        shape.source(),
        shape.kind(),
        CONTENT_TYPE,
        ids,
        sql.array("text", rows.eventIds),
        tenants,
        slots,
        sql.array("bytea", rows.values),
        sql.array("timestamptz", rows.issued));
    sql.update("bare_task", shape.kind(), shape.valueBytes(), ids, tenants, slots);
    sql.update("outbox", rows.events.toString());
    // Last, because all transactions lock these rows.
    updateBudgets(rows);
    sql.commit();
  }

  private void updateBudgets(Rows rows) {
    int budgets = shape.tenants() + 1;
    String[] names = new String[budgets];
    Long[] tasks = new Long[budgets];
    Long[] bytes = new Long[budgets];
    for (int t = 0; t < budgets; t++) {
      names[t] = t == 0 ? "" : shape.tenant(t - 1);
      tasks[t] = t == 0 ? rows.ids.length : rows.perTenant[t - 1];
      bytes[t] = tasks[t] * shape.valueBytes();
    }
    sql.update(
        "bare_budget",
        sql.array("text", names),
        sql.array("int8", tasks),
        sql.array("int8", bytes));
  }

  @Override
  public void close() {
    sql.close();
  }

  private final class Rows {
    private final Long[] ids;
    private final String[] eventIds;
    private final String[] tenants;
    private final Short[] slots;
    private final byte[][] values;
    private final OffsetDateTime[] issued;
    private final long[] perTenant = new long[shape.tenants()];
    private final StringBuilder events = new StringBuilder();

    Rows(Supplier<String> from, int batch) {
      ids = new Long[batch];
      eventIds = new String[batch];
      tenants = new String[batch];
      slots = new Short[batch];
      values = new byte[batch][];
      issued = new OffsetDateTime[batch];
      Instant now = Instant.now();
      Arrays.fill(issued, now.atOffset(ZoneOffset.UTC));
      Arrays.fill(values, value);
      long dueMicros = ChronoUnit.MICROS.between(Instant.EPOCH, now);
      for (int i = 0; i < batch; i++) {
        long id = nextTask++;
        ids[i] = id;
        eventIds[i] = from.get();
        tenants[i] = shape.tenant(id);
        perTenant[(int) (id % shape.tenants())]++;
        slots[i] = (short) Math.floorMod(eventIds[i].hashCode(), SLOTS);
        addEvents(i, id, dueMicros);
      }
    }

    /** Adds a receipt and a dispatch hint. */
    private void addEvents(int i, long id, long dueMicros) {
      events.append(i == 0 ? "" : "\n").append("R\taccepted\t").append(shape.topic()).append('\t');
      events.append(id % shape.partitions()).append('\t').append(id / shape.partitions());
      events.append('\t').append(tenants[i]).append('\t').append(shape.kind()).append('\t');
      events.append(shape.source()).append('\t').append(eventIds[i]).append("\t\\N\t").append(id);
      events.append(":SCHEDULED\nD\tdefault\t").append(id).append('\t').append(tenants[i]);
      events.append('\t').append(slots[i]).append('\t').append(dueMicros);
    }
  }
}
