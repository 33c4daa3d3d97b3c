package io.escapement.bench.sql;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/** Connections that each schedule one task per transaction. Not thread-safe. */
public final class Producers implements AutoCloseable {

  private final BenchSql sql;
  private final BareLoop.Shape shape;
  private final List<BenchSql> connections = new ArrayList<>();
  private final AtomicLong jobs = new AtomicLong();

  public Producers(BenchDatabase database, BareLoop.Shape shape, int count) {
    this.sql = database.sql();
    this.shape = shape;
    sql.update("wake_ups_switch");
    for (int i = 0; i < count; i++) {
      connections.add(database.connect().begin(Connection.TRANSACTION_READ_COMMITTED));
    }
  }

  /** Without wake-ups, the ledger's check of their rate is a constant that allows none. */
  public void sendWakeUps(boolean send) {
    sql.number("wake_ups", send);
  }

  /** Lets all connections schedule as fast as they can. */
  public double commitsPerSecond(Duration time) {
    long before = jobs.get();
    long startNanos = System.nanoTime();
    try (ExecutorService threads = Executors.newFixedThreadPool(connections.size())) {
      connections.stream()
          .map(one -> CompletableFuture.runAsync(() -> schedule(one, startNanos, time), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
    return (jobs.get() - before) * 1e9 / (System.nanoTime() - startNanos);
  }

  private void schedule(BenchSql connection, long startNanos, Duration time) {
    String data = "x".repeat(shape.valueBytes());
    while (System.nanoTime() - startNanos < time.toNanos()) {
      long job = jobs.incrementAndGet();
      String tenant = shape.tenant(job);
      connection.number("schedule_job", shape.source(), "" + job, shape.kind(), data, tenant);
      connection.commit();
    }
  }

  /** Whether ingest has decided all requests. */
  public boolean areDecided() {
    return sql.number("undecided") == 0;
  }

  @Override
  public void close() {
    connections.forEach(BenchSql::close);
  }
}
