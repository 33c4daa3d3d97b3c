package io.escapement.bench.sql;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerBuilder;
import com.github.kagkarlsson.scheduler.serializer.Serializer;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.zaxxer.hikari.HikariDataSource;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.slf4j.LoggerFactory;

/** Runs jobs with db-scheduler. Each job adds a row to public.effect. */
public final class DbScheduler {

  private DbScheduler() {}

  /** Runs jobs on this number of threads and connections, until {@code stop} completes. */
  public static void run(LedgerConfig login, int threads, CompletableFuture<?> stop) {
    logOnlyWarnings();
    try (HikariDataSource pool = pool(login, threads)) {
      Scheduler scheduler = tuned(pool, job(pool, id -> {}), threads).build();
      scheduler.start();
      System.out.println("db-scheduler runs;");
      stop.join();
      scheduler.stop();
    }
  }

  /** Logback's default would print lines for each job. */
  static void logOnlyWarnings() {
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
  }

  static HikariDataSource pool(LedgerConfig login, int connections) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(login.url());
    pool.setUsername(login.user());
    pool.setPassword(login.password());
    pool.setMaximumPoolSize(connections);
    return pool;
  }

  /** {@code written} gets the job's id when its row is committed. */
  static OneTimeTask<byte[]> job(DataSource pool, Consumer<String> written) {
    return Tasks.oneTime("bench", byte[].class)
        .execute(
            (instance, context) -> {
              addEffect(pool, Long.parseLong(instance.getId()));
              written.accept(instance.getId());
            });
  }

  /** With the polling strategy that its documentation advises for high throughput. */
  static SchedulerBuilder tuned(DataSource pool, OneTimeTask<byte[]> job, int threads) {
    return Scheduler.create(pool, job)
        .serializer(new UnparsedData())
        .threads(threads)
        .pollUsingLockAndFetch(1, 4);
  }

  private static void addEffect(DataSource pool, long job) {
    try (Connection connection = pool.getConnection();
        PreparedStatement insert =
            connection.prepareStatement("insert into public.effect (job) values (?)")) {
      insert.setLong(1, job);
      insert.executeUpdate();
    } catch (SQLException e) {
      throw new LedgerException("effect", e);
    }
  }

  /** Jobs get their data as bytes, as Escapement's handlers do. */
  private static final class UnparsedData implements Serializer {
    @Override
    public byte[] serialize(Object data) {
      return (byte[]) data;
    }

    @Override
    public <T> T deserialize(Class<T> type, byte[] data) {
      return type.cast(data);
    }
  }
}
