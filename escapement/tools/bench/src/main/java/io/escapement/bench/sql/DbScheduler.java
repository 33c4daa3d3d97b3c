package io.escapement.bench.sql;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.serializer.Serializer;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.zaxxer.hikari.HikariDataSource;
import io.escapement.ledger.LedgerException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.slf4j.LoggerFactory;

/** A program that runs jobs with db-scheduler. Each job adds a row to public.effect. */
public final class DbScheduler {

  public static final String PASSWORD_VARIABLE = "BENCH_PASSWORD";

  private DbScheduler() {}

  /** Arguments: the JDBC URL, the user, and the number of threads and connections. */
  public static void main(String[] arguments) {
    // Logback's default would print lines for each job.
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
    int threads = Integer.parseInt(arguments[2]);
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(arguments[0]);
    pool.setUsername(arguments[1]);
    pool.setPassword(System.getenv(PASSWORD_VARIABLE));
    pool.setMaximumPoolSize(threads);
    OneTimeTask<byte[]> job =
        Tasks.oneTime("bench", byte[].class)
            .execute((instance, context) -> addEffect(pool, Long.parseLong(instance.getId())));
    Scheduler.create(pool, job)
        .serializer(new UnparsedData())
        .threads(threads)
        .pollUsingLockAndFetch(1, 4)
        .build()
        .start();
    System.out.println("db-scheduler runs;");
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
