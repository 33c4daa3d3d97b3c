package io.escapement.relay;

import io.debezium.connector.base.ChangeEventQueue;
import io.debezium.connector.postgresql.PostgresConnector;
import io.debezium.connector.postgresql.PostgresConnectorTask;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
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

    /** Also the longest delay until a stop or a failure of the stream is noticed. */
    private static final long IDLE_MILLIS = 250;

    private static final Field QUEUE = field(PostgresConnectorTask.class, "queue");
    private static final Field LOCK = field(ChangeEventQueue.class, "lock");
    private static final Field HAS_BATCH = field(ChangeEventQueue.class, "isFull");

    @Override
    public List<SourceRecord> doPoll() throws InterruptedException {
      ChangeEventQueue<?> queue = (ChangeEventQueue<?>) read(QUEUE, this);
      awaitRecord(queue);
      List<SourceRecord> records = new ArrayList<>(super.doPoll());
      // Counted once, so that the queue's limit in bytes bounds the batch too.
      for (int left = records.isEmpty() ? 0 : size(queue); left > 0; left--) {
        records.addAll(super.doPoll());
      }
      return records;
    }

    /** The queue's own wait spins during the last millisecond of each poll interval. */
    @SuppressWarnings("WaitNotInLoop") // The caller polls the queue in any case.
    private static void awaitRecord(ChangeEventQueue<?> queue) throws InterruptedException {
      Lock lock = (Lock) read(LOCK, queue);
      lock.lock();
      try {
        if (size(queue) == 0) {
          ((Condition) read(HAS_BATCH, queue)).await(IDLE_MILLIS, TimeUnit.MILLISECONDS);
        }
      } finally {
        lock.unlock();
      }
    }

    private static int size(ChangeEventQueue<?> queue) {
      return queue.totalCapacity() - queue.remainingCapacity();
    }

    private static Object read(Field field, Object owner) {
      try {
        return field.get(owner);
      } catch (IllegalAccessException e) {
        throw new LinkageError("Debezium's queue can't be read", e);
      }
    }

    private static Field field(Class<?> type, String name) {
      try {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
      } catch (NoSuchFieldException e) {
        throw new LinkageError("this version of Debezium has another queue", e);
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
