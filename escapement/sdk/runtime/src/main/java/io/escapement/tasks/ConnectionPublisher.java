package io.escapement.tasks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.event.RecordJson;
import io.escapement.ledger.Limits;
import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.ledger.application.NewRequest;
import io.escapement.ledger.application.RequestKey;
import io.escapement.ledger.application.StoredRequest;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;

/** A {@link Publisher} on one connection. */
record ConnectionPublisher<K, V>(
    JdbcTasks application,
    Connection connection,
    String kind,
    Serializer<K> keys,
    Serializer<V> values)
    implements Publisher<K, V> {
  @Override
  public boolean publish(ProducerRecord<K, V> record, TaskOptions options) {
    // Unlike a Kafka key, a task's key would make this record replace earlier ones.
    if (options.subject != null) {
      throw new IllegalArgumentException(
          "the options of a record take no key or subject; give the ProducerRecord the key");
    }
    byte[] json = json(record);
    Duration shift = application.timeShift.ahead();
    NewRequest request =
        new NewRequest(
            key(options.id == null ? UUID.randomUUID() : options.id),
            new String(json, UTF_8),
            Objects.requireNonNullElse(options.tenant, application.tenant),
            null,
            ConnectionTasks.shifted(options.due, shift),
            ConnectionTasks.shifted(options.expires, shift),
            null,
            null);
    StoredRequest stored =
        BorrowedCall.run(
            () -> connection,
            "publish a record",
            on -> ApplicationCalls.publish(on, request, options.replaces));
    if (stored.state().equals("NEW")) {
      return true;
    }
    if (!stored.tenant().equals(request.tenant()) || !Arrays.equals(stored.data(), json)) {
      throw new TaskConflictException(
          "the id %s is known with another record or tenant; use another id, or call replace"
              .formatted(request.key().eventId()));
    }
    return false;
  }

  @SuppressWarnings("NullAway") // NullAway misses that the arrays are nullable.
  private byte[] json(ProducerRecord<K, V> record) {
    // Serializers add headers, and the caller may use its record again.
    Headers headers =
        new ProducerRecord<>(record.topic(), null, "", "", List.of(record.headers().toArray()))
            .headers();
    byte[] key = keys.serialize(record.topic(), headers, record.key());
    byte[] value = values.serialize(record.topic(), headers, record.value());
    List<RecordJson.Field> fields =
        Stream.of(headers.toArray())
            .map(one -> new RecordJson.Field(one.key(), one.value()))
            .toList();
    return new RecordJson(record.topic(), record.partition(), key, value, fields).write();
  }

  @Override
  public Cancellation cancel(Object id) {
    RequestKey key = key(id);
    return Cancellation.valueOf(
        BorrowedCall.run(
            () -> connection, "cancel a record", on -> ApplicationCalls.cancel(on, key)));
  }

  @Override
  public Publisher<K, V> channel(String name) {
    return new ConnectionPublisher<>(
        application, connection, Arguments.text("channel", name, Limits.KIND_BYTES), keys, values);
  }

  private RequestKey key(Object id) {
    String eventId =
        Arguments.text(
            "id with its channel",
            kind + "/" + Arguments.id(id),
            Limits.ID_BYTES - ConnectionTasks.SUFFIX_LENGTH);
    return new RequestKey(application.source(), eventId, kind);
  }
}
