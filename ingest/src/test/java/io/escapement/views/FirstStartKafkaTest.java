package io.escapement.views;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

@Tag("long")
class FirstStartKafkaTest {

  private static final TopicNames TOPICS = new TopicNames("first-start");

  private final Map<String, String> kafka =
      Map.of("bootstrap.servers", TestBroker.bootstrapServers());

  @Test
  void anEventThatArrivesWhileTheViewsChooseTheirOffsetIsCounted() throws Exception {
    try (Admin admin = Admin.create(Map.copyOf(kafka))) {
      admin
          .createTopics(
              Stream.of(
                      TOPICS.budgets(),
                      TOPICS.pressure(),
                      TOPICS.receipts(),
                      TOPICS.outcomes(),
                      TOPICS.rates())
                  .map(
                      topic -> new NewTopic(topic, topic.equals(TOPICS.rates()) ? 1 : 2, (short) 1))
                  .toList())
          .all()
          .get();
    }
    Instant now = Instant.now();
    sendOutcome(1, "recent", now.minus(Duration.ofMinutes(1)));
    sendOutcome(0, "old", now.minus(Duration.ofHours(1)));
    FutureTask<Long> racing = new FutureTask<>(() -> sendOutcome(0, "racing", now));
    TurboFilter hook = onSeek(new TopicPartition(TOPICS.outcomes(), 0), racing);
    LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
    logging.addTurboFilter(hook);
    try (Views views = new Views(kafka, TOPICS, 0, 1);
        var rates =
            new KafkaConsumer<>(
                Map.copyOf(kafka), new StringDeserializer(), new StringDeserializer())) {
      rates.assign(List.of(new TopicPartition(TOPICS.rates(), 0)));
      rates.seekToBeginning(rates.assignment());
      views.start();
      await("the views seek").until(racing::isDone);
      assertThat(racing.get()).isEqualTo(1);

      List<String> minutes = new ArrayList<>();
      await()
          .untilAsserted(
              () -> {
                rates.poll(Duration.ofMillis(100)).forEach(record -> minutes.add(record.value()));
                assertThat(minutes)
                    .anyMatch(one -> one.contains("recent"))
                    .anyMatch(one -> one.contains("racing") && one.contains("\"done\":1,"));
              });
      assertThat(minutes).noneMatch(one -> one.contains("old"));
    } finally {
      logging.getTurboFilterList().remove(hook);
    }
  }

  @Test
  void theViewsAcceptTheGroupProtocolOfTheOtherParts() {
    Map<String, String> settings = new HashMap<>(kafka);
    settings.put("group.protocol", "consumer");
    settings.put("group.remote.assignor", "uniform");
    assertThatNoException().isThrownBy(() -> new Views(settings, TOPICS, 0, 1).close());
  }

  /** Returns its offset. */
  private long sendOutcome(int partition, String tenant, Instant time) throws Exception {
    String done = "{\"change\":\"done\",\"tenant\":\"%s\",\"kind\":\"work\"}".formatted(tenant);
    try (var producer =
        new KafkaProducer<>(Map.copyOf(kafka), new StringSerializer(), new StringSerializer())) {
      return producer
          .send(
              new ProducerRecord<>(TOPICS.outcomes(), partition, time.toEpochMilli(), tenant, done))
          .get()
          .offset();
    }
  }

  /** Runs the action in a consumer's thread, when it logs that it seeks. */
  private static TurboFilter onSeek(TopicPartition partition, Runnable action) {
    return new TurboFilter() {
      @Override
      public FilterReply decide(
          Marker marker, Logger logger, Level level, String format, Object[] values, Throwable e) {
        if (format != null
            && format.contains("Seeking to")
            && (format + Arrays.toString(values)).contains(partition.toString())) {
          action.run();
        }
        return FilterReply.NEUTRAL;
      }
    };
  }
}
