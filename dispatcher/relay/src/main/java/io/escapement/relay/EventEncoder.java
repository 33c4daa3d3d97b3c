package io.escapement.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.CommandResult;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.outbox.OutboxEntry;
import io.escapement.ledger.outbox.OutboxEvent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the events of an outbox row as Kafka records: CloudEvents in binary mode with a JSON
 * payload, and dead letters in the form in which they were received.
 *
 * <p>An event's id is made of the row's id, the event's index in the row, and the row's time in
 * microseconds. So an event that is sent again has the same id, and a row whose id was used before
 * a restore or failover has new ones. Not thread-safe.
 */
final class EventEncoder {

  /** The header of dead letters whose value was left out. */
  static final String WITHHELD = "escapement_withheld";

  private static final String REPEATED = "ce_repeated";
  private static final String DEAD_LETTER_REPEATED = "escapement_repeated";
  private static final byte[] SPEC_VERSION = "1.0".getBytes(UTF_8);
  private static final byte[] CONTENT_TYPE = "application/json".getBytes(UTF_8);
  private static final byte[] TRUE = "true".getBytes(UTF_8);
  private static final JsonFactory JSON = new JsonFactory();

  private final TopicNames topics;
  private final ToIntFunction<String> partitions;
  private final byte[] source;
  private final ByteArrayOutputStream buffer = new ByteArrayOutputStream(512);
  private Instant shortIdsBefore = Instant.EPOCH;
  private Predicate<ProducerRecord<byte[], byte[]>> tooLarge = record -> false;

  private interface Fields {
    void write(JsonGenerator json) throws IOException;
  }

  /**
   * An encoder for one ledger.
   *
   * @param partitions the number of partitions of a dispatch topic; 0 to leave out its hints
   */
  EventEncoder(TopicNames topics, UUID ledgerId, ToIntFunction<String> partitions) {
    this.topics = topics;
    this.partitions = partitions;
    this.source = ("/escapement/" + ledgerId).getBytes(UTF_8);
  }

  /** Older rows keep ids without a time, because an earlier release may have sent those ids. */
  void useShortIdsBefore(Instant time) {
    shortIdsBefore = time;
  }

  /** Outcomes that match are sent without their result. */
  void withholdResultsOf(Predicate<ProducerRecord<byte[], byte[]>> tooLarge) {
    this.tooLarge = tooLarge;
  }

  /**
   * Encodes events of a row, in order.
   *
   * @param hints whether to encode the dispatch hints, or all other events
   * @param repeated whether the events may have been sent before
   * @return the number of events in the row
   * @throws RelayFailedException if the row can't be read
   */
  int encode(
      OutboxEntry row,
      boolean hints,
      boolean repeated,
      Consumer<ProducerRecord<byte[], byte[]>> destination) {
    byte[] time = row.createdAt().toString().getBytes(UTF_8);
    String suffix =
        row.createdAt().isBefore(shortIdsBefore)
            ? ""
            : "-" + ChronoUnit.MICROS.between(Instant.EPOCH, row.createdAt());
    int index = 0;
    for (OutboxEvent event : read(row)) {
      String id = row.id() + "-" + index++ + suffix;
      if (event instanceof OutboxEvent.Hint hint
          ? !hints || partitions.applyAsInt(topics.dispatch(hint.queue())) == 0
          : hints) {
        continue;
      }
      destination.accept(
          switch (event) {
            case OutboxEvent.Receipt receipt -> {
              String type = "io.escapement.receipt." + receipt.decision().wireName();
              yield cloudEvent(receipt(receipt), id, type, time, repeated);
            }
            case OutboxEvent.CommandReceipt receipt -> {
              String type = "io.escapement.receipt.command." + receipt.decision().wireName();
              yield cloudEvent(commandReceipt(receipt), id, type, time, repeated);
            }
            case OutboxEvent.Hint hint ->
                cloudEvent(hint(hint), id, "io.escapement.dispatch.hint", time, repeated);
            case OutboxEvent.Outcome outcome -> {
              String type = "io.escapement.task." + outcome.change();
              ProducerRecord<byte[], byte[]> whole =
                  cloudEvent(outcome(outcome, outcome.result()), id, type, time, repeated);
              yield outcome.result() != null && tooLarge.test(whole)
                  ? cloudEvent(outcome(outcome, new byte[0]), id, type, time, repeated)
                  : whole;
            }
            case OutboxEvent.Budget budget ->
                cloudEvent(budget(budget), id, "io.escapement.budget", time, repeated);
            case OutboxEvent.DeadLetter letter -> deadLetter(letter, repeated);
          });
    }
    return index;
  }

  /** Whether a record in one of the event topics is an event of this ledger. */
  boolean isOwn(ConsumerRecord<byte[], byte[]> record) {
    if (record.topic().equals(topics.deadLetters())) {
      return record.headers().lastHeader("escapement_offset") != null;
    }
    Header header = record.headers().lastHeader("ce_source");
    return header != null && Arrays.equals(source, header.value());
  }

  /** A copy of an event that was sent before, for the same partition. */
  ProducerRecord<byte[], byte[]> repeat(ConsumerRecord<byte[], byte[]> event) {
    ProducerRecord<byte[], byte[]> copy =
        new ProducerRecord<>(
            event.topic(), event.partition(), event.key(), event.value(), event.headers());
    String mark = event.topic().equals(topics.deadLetters()) ? DEAD_LETTER_REPEATED : REPEATED;
    copy.headers().remove(mark).add(mark, TRUE);
    return copy;
  }

  /** Tells the consumer of a dispatch partition to reload its slots from the ledger. */
  ProducerRecord<byte[], byte[]> reload(String topic, int partition) {
    Instant now = Instant.now();
    return cloudEvent(
        record(topic, partition, "reload", "{}".getBytes(UTF_8)),
        "reload-" + now.toEpochMilli() + "-" + partition,
        "io.escapement.dispatch.reload",
        now.toString().getBytes(UTF_8),
        false);
  }

  private static List<OutboxEvent> read(OutboxEntry row) {
    try {
      return row.events();
    } catch (RuntimeException e) {
      throw new RelayFailedException("outbox row " + row.id() + " can't be read: " + e, e);
    }
  }

  /** The key of all events of a request. */
  static String identityKey(String namespace, String id) {
    return namespace + "|" + id;
  }

  /** The identity, or the record's position if the identity could not be read. */
  private static String receiptKey(
      @Nullable String namespace, @Nullable String id, String topic, int partition, long offset) {
    return namespace == null || id == null
        ? topic + "-" + partition + "-" + offset
        : identityKey(namespace, id);
  }

  private ProducerRecord<byte[], byte[]> receipt(OutboxEvent.Receipt receipt) {
    String key =
        receiptKey(
            receipt.namespace(),
            receipt.id(),
            receipt.topic(),
            receipt.partition(),
            receipt.offset());
    byte[] value =
        object(
            json -> {
              json.writeStringField("decision", receipt.decision().wireName());
              json.writeStringField("topic", receipt.topic());
              json.writeNumberField("partition", receipt.partition());
              json.writeNumberField("offset", receipt.offset());
              optional(json, "tenant", receipt.tenant());
              optional(json, "kind", receipt.kind());
              optional(json, "source", receipt.namespace());
              optional(json, "id", receipt.id());
              optional(json, "reason", receipt.reason());
              json.writeArrayFieldStart("tasks");
              for (OutboxEvent.Receipt.TaskState task : receipt.tasks()) {
                json.writeStartObject();
                json.writeNumberField("task", task.task());
                json.writeStringField("state", task.state());
                if (task.dueAt() != null) {
                  json.writeStringField("dueAt", task.dueAt().toString());
                }
                json.writeEndObject();
              }
              json.writeEndArray();
              if (receipt.retryAfter() != null) {
                json.writeNumberField("retryAfterMs", receipt.retryAfter().toMillis());
              }
            });
    return record(topics.receipts(), null, key, value);
  }

  private ProducerRecord<byte[], byte[]> commandReceipt(OutboxEvent.CommandReceipt receipt) {
    String key =
        receiptKey(
            receipt.source(), receipt.id(), receipt.topic(), receipt.partition(), receipt.offset());
    byte[] value =
        object(
            json -> {
              json.writeStringField("decision", receipt.decision().wireName());
              json.writeStringField("topic", receipt.topic());
              json.writeNumberField("partition", receipt.partition());
              json.writeNumberField("offset", receipt.offset());
              optional(json, "command", receipt.command());
              optional(json, "source", receipt.source());
              optional(json, "id", receipt.id());
              optional(json, "reason", receipt.reason());
              json.writeArrayFieldStart("results");
              for (CommandResult one : receipt.results()) {
                json.writeStartObject();
                json.writeStringField("target", one.target());
                json.writeStringField("result", one.result());
                json.writeEndObject();
              }
              json.writeEndArray();
            });
    return record(topics.receipts(), null, key, value);
  }

  private ProducerRecord<byte[], byte[]> hint(OutboxEvent.Hint hint) {
    String topic = topics.dispatch(hint.queue());
    int partition = hint.slot() % partitions.applyAsInt(topic);
    byte[] value =
        object(
            json -> {
              json.writeNumberField("task", hint.task());
              json.writeStringField("tenant", hint.tenant());
              json.writeNumberField("slot", hint.slot());
              json.writeStringField("dueAt", hint.dueAt().toString());
            });
    return record(topic, partition, Long.toString(hint.task()), value);
  }

  private ProducerRecord<byte[], byte[]> outcome(
      OutboxEvent.Outcome outcome, byte @Nullable [] result) {
    byte[] value =
        object(
            json -> {
              json.writeStringField("change", outcome.change());
              json.writeNumberField("task", outcome.task());
              json.writeStringField("source", outcome.namespace());
              json.writeStringField("id", outcome.id());
              json.writeStringField("tenant", outcome.tenant());
              json.writeStringField("kind", outcome.kind());
              json.writeStringField("channel", outcome.channel());
              json.writeNumberField("attempt", outcome.attempt());
              optional(json, "observation", outcome.observation());
              optional(json, "detail", outcome.detail());
              if (outcome.cancelledTooLate()) {
                json.writeBooleanField("cancelledTooLate", true);
              }
              if (outcome.late() != null) {
                json.writeNumberField("lateMs", outcome.late().toMillis());
              }
              if (result != null) {
                ResultField.write(json, result);
              }
            });
    ProducerRecord<byte[], byte[]> record =
        record(topics.outcomes(), null, identityKey(outcome.namespace(), outcome.id()), value);
    if (outcome.traceparent() != null) {
      // The attribute of CloudEvents, and the header that instrumentation reads.
      byte[] trace = outcome.traceparent().getBytes(UTF_8);
      record.headers().add("ce_traceparent", trace).add("traceparent", trace);
    }
    return record;
  }

  /** The key and the field "tenant" are empty for the whole ledger. */
  private ProducerRecord<byte[], byte[]> budget(OutboxEvent.Budget budget) {
    byte[] value =
        object(
            json -> {
              json.writeStringField("tenant", budget.tenant());
              json.writeNumberField("usedTasks", budget.usedTasks());
              json.writeNumberField("maxTasks", budget.maxTasks());
              json.writeNumberField("usedBytes", budget.usedBytes());
              json.writeNumberField("maxBytes", budget.maxBytes());
              json.writeNumberField("drainPerSecond", budget.drainRate());
              if (budget.reservedTasks() > 0) {
                json.writeNumberField("reservedTasks", budget.reservedTasks());
              }
              if (budget.reservedBytes() > 0) {
                json.writeNumberField("reservedBytes", budget.reservedBytes());
              }
            });
    return record(topics.budgets(), null, budget.tenant(), value);
  }

  private ProducerRecord<byte[], byte[]> deadLetter(
      OutboxEvent.DeadLetter letter, boolean repeated) {
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(topics.deadLetters(), null, letter.envelope().key(), letter.value());
    Headers headers = record.headers();
    for (RecordEnvelope.Header header : letter.envelope().headers()) {
      headers.add(header.name(), header.value());
    }
    headers.add("escapement_reason", letter.reason().getBytes(UTF_8));
    headers.add("escapement_topic", letter.topic().getBytes(UTF_8));
    headers.add("escapement_partition", Integer.toString(letter.partition()).getBytes(UTF_8));
    headers.add("escapement_offset", Long.toString(letter.offset()).getBytes(UTF_8));
    if (letter.withheld()) {
      headers.add(WITHHELD, TRUE);
    }
    if (repeated) {
      headers.add(DEAD_LETTER_REPEATED, TRUE);
    }
    return record;
  }

  private static ProducerRecord<byte[], byte[]> record(
      String topic, @Nullable Integer partition, String key, byte[] value) {
    return new ProducerRecord<>(topic, partition, key.getBytes(UTF_8), value);
  }

  private ProducerRecord<byte[], byte[]> cloudEvent(
      ProducerRecord<byte[], byte[]> record,
      String id,
      String type,
      byte[] time,
      boolean repeated) {
    Headers headers = record.headers();
    headers.add("ce_specversion", SPEC_VERSION);
    headers.add("ce_id", id.getBytes(UTF_8));
    headers.add("ce_source", source);
    headers.add("ce_type", type.getBytes(UTF_8));
    headers.add("ce_time", time);
    headers.add("content-type", CONTENT_TYPE);
    if (repeated) {
      headers.add(REPEATED, TRUE);
    }
    return record;
  }

  private byte[] object(Fields fields) {
    buffer.reset();
    try (JsonGenerator json = JSON.createGenerator(buffer)) {
      json.writeStartObject();
      fields.write(json);
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return buffer.toByteArray();
  }

  private static void optional(JsonGenerator json, String name, @Nullable String value)
      throws IOException {
    if (value != null) {
      json.writeStringField(name, value);
    }
  }
}
