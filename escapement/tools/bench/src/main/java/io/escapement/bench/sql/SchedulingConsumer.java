package io.escapement.bench.sql;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.zaxxer.hikari.HikariDataSource;
import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.LedgerConfig;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * The pipeline that a team would build without Escapement: a Kafka consumer schedules each polled
 * batch into db-scheduler. A job adds its row, and ends when Kafka has stored its outcome.
 */
public final class SchedulingConsumer {

  private SchedulingConsumer() {}

  /** Returns when the clients are stopped. */
  public static void run(LedgerConfig login, BaselineClients kafka, int threads) {
    // The consumer and the scheduler's poll never wait for a connection.
    try (HikariDataSource pool = DbScheduler.pool(login, threads + 2)) {
      // As in the ledger's functions. Plans that were made for an empty table are many times
      // slower.
      pool.setConnectionInitSql(
          "set enable_seqscan = off; set enable_bitmapscan = off; set jit = off");
      OneTimeTask<byte[]> job =
          DbScheduler.job(pool, id -> KafkaErrors.await(kafka.sendOutcome(id)));
      Scheduler scheduler =
          DbScheduler.tuned(pool, job, threads)
              .enableImmediateExecution()
              .pollingInterval(Duration.ofSeconds(1))
              .build();
      scheduler.start();
      consume(kafka, scheduler, job);
      scheduler.stop();
    }
  }

  private static void consume(BaselineClients kafka, Scheduler scheduler, OneTimeTask<byte[]> job) {
    while (!kafka.isStopped()) {
      List<TaskInstance<?>> batch = new ArrayList<>();
      for (ConsumerRecord<byte[], byte[]> request : kafka.poll()) {
        batch.add(job.instance(BaselineClients.job(request), request.value()));
      }
      if (!batch.isEmpty()) {
        scheduler.scheduleBatch(batch, Instant.now());
      }
    }
  }
}
