package io.escapement.dispatcher;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.dispatcher.kafka.UserTopics;
import io.escapement.event.RecordJson;
import io.escapement.ledger.Requests;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Order(1)
class PublishCrashTest {
  private static final boolean LONG = Boolean.getBoolean("chaos");
  private static final int RECORDS = LONG ? 100_000 : 600;
  private static final int KEYS = LONG ? 2_003 : 211;
  private static final int BATCH = LONG ? 500 : 50;

  private final long seed = Long.getLong("publish.seed", System.nanoTime());
  private DispatcherFixture f;
  private UserTopics topics;
  private String topic;

  /** A dispatcher's process needs one. */
  public static final class Idle implements EffectHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task) {
      return HandlerResult.done(null);
    }
  }

  @BeforeEach
  void prepare(@TempDir Path directory) throws Exception {
    System.out.println("publish.seed=" + seed);
    f = new DispatcherFixture(directory, 4);
    topics = new UserTopics(f.db, f.config().topics());
    topic = topics.create("a", 4, Map.of());
  }

  @AfterEach
  void stop() {
    f.close();
    topics.close();
  }

  @Test
  void noRecordIsLostDoubledChangedOrOutOfOrderThroughAKillAndARebalance() throws Exception {
    submit(RECORDS);
    killBetweenTheTwoCommits();
    f.db.expireLeases();

    f.start(config());
    f.start(config());
    await().until(() -> done() == RECORDS);

    assertThat(faults(RECORDS)).isEmpty();
    assertThat(f.db.column("select distinct outcome from escapement.attempt"))
        .contains("QUERY_FOUND");
  }

  @Test
  void negativeControlSendingAgainWithoutAQueryDoublesRecords() throws Exception {
    submit(50);
    killBetweenTheTwoCommits();
    f.db.execute(
        "select escapement.observe(array[id], array[attempt], '{RELEASED}')"
            + " from escapement.task where state = 'CLAIMED'");
    f.start(config());
    f.awaitState("DONE", 50);
    assertThat(faults(50)).anyMatch(fault -> fault.startsWith("doubled"));
  }

  /** Kafka has committed records, and the ledger does not know it. */
  private void killBetweenTheTwoCommits() throws Exception {
    try (Connection gate = f.db.connection();
        Statement statement = gate.createStatement()) {
      gate.setAutoCommit(false);
      statement.execute("lock table escapement.attempt in share mode");
      DispatcherProcess process = f.startProcess("publisher", config(), Idle.class);
      await().until(() -> f.db.blockedSessions() > 0 && !topics.read(topic).isEmpty());
      f.kill(process);
      gate.rollback();
    }
  }

  private DispatcherConfig config() {
    return DispatcherFixture.with(
        f.config(),
        Map.of("concurrency", 4 * BATCH, "claimBatch", BATCH, "completionBatch", BATCH));
  }

  private long done() {
    return f.db.number("select tasks from escapement.ended where state = 'DONE'");
  }

  /** One record in twenty has the same key. */
  private RecordJson record(int number) {
    byte[] noise = new byte[16];
    new Random(seed + number).nextBytes(noise);
    byte[] key = ("key " + (number % 20 == 0 ? 0 : number % KEYS)).getBytes(UTF_8);
    return new RecordJson(
        topic,
        null,
        key,
        ByteBuffer.allocate(20).putInt(number).put(noise).array(),
        List.of(new RecordJson.Field("noise", noise)));
  }

  private void submit(int records) {
    f.submit(
        records,
        i -> Requests.request("r" + i).kind("kafka").value(new String(record(i).write(), UTF_8)));
    f.db.execute("analyze escapement.task");
  }

  private List<String> faults(int records) {
    List<String> faults = new ArrayList<>();
    Set<Integer> seen = new HashSet<>();
    Map<String, Integer> lastOfKey = new HashMap<>();
    for (ConsumerRecord<byte[], byte[]> one : topics.read(topic)) {
      int number = ByteBuffer.wrap(one.value()).getInt();
      RecordJson sent = record(number);
      if (!seen.add(number)) {
        faults.add("doubled: " + number);
      } else if (!Arrays.equals(one.key(), sent.key())
          || !Arrays.equals(one.value(), sent.value())
          || !Arrays.equals(
              one.headers().lastHeader("noise").value(), sent.headers().getFirst().value())) {
        faults.add("changed: " + number);
      } else if (lastOfKey.merge(new String(one.key(), UTF_8), number, Math::max) != number) {
        faults.add("out of order: " + number);
      }
    }
    IntStream.range(0, records)
        .filter(i -> !seen.contains(i))
        .forEach(i -> faults.add("lost: " + i));
    return faults;
  }
}
