package io.escapement.bench.sql;

import com.zaxxer.hikari.HikariDataSource;
import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The least that any pipeline must do: consume a batch, write its rows in one transaction, and
 * produce the outcomes. It stores no task, so it can't delay, retry or deduplicate one.
 */
public final class FloorConsumer {

  private FloorConsumer() {}

  /** Returns when the clients are stopped. */
  public static void run(LedgerConfig login, BaselineClients kafka) {
    try (HikariDataSource pool = DbScheduler.pool(login, 1);
        Connection connection = pool.getConnection();
        PreparedStatement insert =
            connection.prepareStatement(
                "insert into public.effect (job) select unnest(?::bigint[])")) {
      while (!kafka.isStopped()) {
        List<String> jobs = new ArrayList<>();
        kafka.poll().forEach(request -> jobs.add(BaselineClients.job(request)));
        if (!jobs.isEmpty()) {
          insert.setObject(1, jobs.stream().mapToLong(Long::parseLong).toArray());
          insert.executeUpdate();
          var outcomes = jobs.stream().map(kafka::sendOutcome).toList();
          kafka.flush();
          outcomes.forEach(KafkaErrors::await);
        }
      }
    } catch (SQLException e) {
      throw new LedgerException("effect", e);
    }
  }
}
