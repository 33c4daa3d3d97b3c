package io.escapement.dispatcher.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.dispatcher.kafka.CommitLog.AttemptId;
import io.escapement.dispatcher.kafka.RecordAddress.KeyPosition;
import io.escapement.event.EventData;
import io.escapement.event.MalformedEventException;
import io.escapement.event.RecordJson;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** A claimed record, until its attempt is reported. For the publisher's thread. */
final class OutgoingRecord {
  /** Within a key, this is the ledger's order. */
  static final Comparator<OutgoingRecord> BY_DUE_TIME =
      Comparator.comparing(OutgoingRecord::due).thenComparingLong(one -> one.claimed.task());

  final RecordAttempt attempt;
  final ClaimedTask claimed;
  final @Nullable KeyPosition position;
  final ProducerRecord<byte[], byte[]> record;

  /** Why Kafka has refused it when it was sent alone. */
  @Nullable String rejection;

  /** Whether a transaction with it may have committed. */
  boolean inDoubt;

  private boolean reported;

  @SuppressWarnings("NullAway") // Kafka's records may have null keys and values.
  OutgoingRecord(RecordAttempt attempt) throws MalformedEventException {
    this.attempt = attempt;
    this.claimed = attempt.claimed();
    this.position = RecordAddress.ofSend(claimed);
    RecordJson json = RecordJson.read(EventData.of(claimed.contentType(), claimed.value()).bytes());
    this.record = new ProducerRecord<>(json.topic(), json.partition(), json.key(), json.value());
    json.headers().forEach(header -> record.headers().add(header.name(), header.value()));
    record.headers().remove(RecordJson.ID_HEADER);
    record.headers().add(RecordJson.ID_HEADER, stableId().getBytes(UTF_8));
  }

  /**
   * A delayed record uses its source and id, because its idempotency key can depend on when ingest
   * read it.
   */
  private String stableId() {
    return RecordJson.DELAYED_CONTENT_TYPE.equals(claimed.contentType())
        ? claimed.namespace() + "/" + claimed.id()
        : claimed.idempotencyKey();
  }

  private Instant due() {
    return position == null ? claimed.dueAt() : position.due();
  }

  AttemptId id() {
    return new AttemptId(claimed.task(), claimed.claimedAt());
  }

  LeaseKey lease() {
    return new LeaseKey(claimed.task(), claimed.attempt(), claimed.claimedAt());
  }

  boolean isOpen() {
    return !reported;
  }

  void report(Seen seen, @Nullable String detail) {
    reported = true;
    attempt.report(seen, detail);
  }

  void postpone(String why, Duration pause) {
    reported = true;
    attempt.report(Observation.postponed(claimed.task(), claimed.attempt(), why, pause), true);
  }

  /** Kafka as a whole has failed. */
  void fail(String why) {
    reported = true;
    Seen seen = inDoubt ? Seen.IO_ERROR : Seen.REFUSED;
    attempt.report(Observation.of(claimed.task(), claimed.attempt(), seen, why), false);
  }
}
