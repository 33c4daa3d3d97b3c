package io.escapement.ledger.admission;

import io.escapement.ledger.Limits;
import io.escapement.ledger.RequestAttribute;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One record of a requests topic, read without the ledger. */
public sealed interface Submission {

  /** The index of the record's partition in the positions of the batch. */
  int positionIndex();

  long offset();

  RecordEnvelope envelope();

  /**
   * A well-formed request. Texts are free of control characters; texts and times are within {@link
   * Limits}.
   *
   * @param namespace the CloudEvent's source; with the id it is the identity
   * @param issuedAt the event's time or, without one, the record's timestamp
   * @param dueAt null means now, by the database's clock
   * @param expiresAt null means never
   * @param maxAttempts null means that of the kind
   * @param contentType null if the record has none
   * @param envelope stored only if the ledger refuses the request as invalid
   */
  record Request(
      int positionIndex,
      long offset,
      String namespace,
      String id,
      String tenant,
      String kind,
      @Nullable String subject,
      Instant issuedAt,
      @Nullable Instant dueAt,
      @Nullable Instant expiresAt,
      @Nullable Integer maxAttempts,
      @Nullable String contentType,
      byte[] value,
      RecordEnvelope envelope,
      Map<RequestAttribute, String> attributes)
      implements Submission {}

  /**
   * A record that is refused without looking at its content.
   *
   * @param decision {@link Decision#INVALID} or {@link Decision#OVERSIZE}
   * @param reason names the attribute and the problem
   * @param namespace null if it could not be read; likewise id, tenant and kind
   * @param value for the dead-letter topic; null if it was null or exceeds the size limit
   */
  record Refused(
      int positionIndex,
      long offset,
      Decision decision,
      String reason,
      @Nullable String namespace,
      @Nullable String id,
      @Nullable String tenant,
      @Nullable String kind,
      byte @Nullable [] value,
      RecordEnvelope envelope)
      implements Submission {
    public Refused {
      if (decision != Decision.INVALID && decision != Decision.OVERSIZE) {
        throw new IllegalArgumentException("a refusal can't be " + decision);
      }
    }
  }
}
