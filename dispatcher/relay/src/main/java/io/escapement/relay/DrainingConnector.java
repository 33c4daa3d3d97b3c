package io.escapement.relay;

import io.debezium.connector.base.ChangeEventQueueMetrics;
import io.debezium.connector.postgresql.PostgresConnector;
import io.debezium.connector.postgresql.PostgresConnectorTask;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.SourceRecord;

/**
 * Debezium's connector, with batches of whatever has arrived. Its own batches either wait to fill,
 * or have one record. The engine passes each batch to another thread and back, so on a busy machine
 * single records allow only some hundred transactions a second.
 *
 * <p>Public because the engine creates it by name.
 */
public final class DrainingConnector extends PostgresConnector {

  /** Needs {@code max.batch.size=1}. */
  public static final class DrainingTask extends PostgresConnectorTask {

    private final Field queue = queueField();

    @Override
    public List<SourceRecord> doPoll() throws InterruptedException {
      List<SourceRecord> records = new ArrayList<>(super.doPoll());
      // Counted once, so that the queue's limit in bytes bounds the batch too.
      for (int left = records.isEmpty() ? 0 : queued(); left > 0; left--) {
        records.addAll(super.doPoll());
      }
      return records;
    }

    private int queued() {
      try {
        ChangeEventQueueMetrics metrics = (ChangeEventQueueMetrics) queue.get(this);
        return metrics.totalCapacity() - metrics.remainingCapacity();
      } catch (IllegalAccessException e) {
        throw new LinkageError("Debezium's queue can't be read", e);
      }
    }

    private static Field queueField() {
      try {
        Field field = PostgresConnectorTask.class.getDeclaredField("queue");
        field.setAccessible(true);
        return field;
      } catch (NoSuchFieldException e) {
        throw new LinkageError("this version of Debezium keeps its queue elsewhere", e);
      }
    }
  }

  @Override
  public Class<? extends Task> taskClass() {
    return DrainingTask.class;
  }

  /** The task finds its parts by the name of Debezium's own class. */
  @Override
  public List<Map<String, String>> taskConfigs(int maxTasks) {
    List<Map<String, String>> configs = new ArrayList<>();
    for (Map<String, String> config : super.taskConfigs(maxTasks)) {
      Map<String, String> copy = new HashMap<>(config);
      copy.put("connector.class", PostgresConnector.class.getName());
      configs.add(copy);
    }
    return configs;
  }
}
