package io.escapement.api;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of one task, with the request that asked for it.
 *
 * @param id the task's id in the ledger
 * @param attempt the attempt's number; it grows with every claim
 * @param triesLeft how many more attempts the kind allows after this one
 * @param kind the CloudEvent's {@code type}
 * @param source the CloudEvent's {@code source}; {@code escapement:TENANT/SUBJECT} if the kind is
 *     routed by preference
 * @param eventId the CloudEvent's {@code id}
 * @param subject the CloudEvent's {@code subject}
 * @param dueAt when the task was due, by the database's clock
 * @param claimedAt when this attempt was claimed, by the database's clock
 * @param idempotencyKey the same for every attempt of the task; pass it to the systems that you
 *     call
 * @param dataContentType the media type of the data. If the event names none, it is {@code
 *     application/json} for the member {@code data} of a JSON event, and otherwise null
 * @param data the event's data, byte for byte and not a copy. JSON data is JSON text, so a JSON
 *     string has its quotes. Empty if there is none
 */
public record Task(
    long id,
    int attempt,
    int triesLeft,
    String tenant,
    String kind,
    String source,
    String eventId,
    @Nullable String subject,
    Instant dueAt,
    Instant claimedAt,
    String idempotencyKey,
    @Nullable String dataContentType,
    byte[] data) {

  /** The data as text in UTF-8. */
  public String text() {
    return new String(data, StandardCharsets.UTF_8);
  }

  /**
   * The time for which a schedule has made this task. Unlike {@link #dueAt}, it is the same in
   * every attempt, however late that runs. It is read from the end of the event's id, {@code
   * NAME/2027-03-28T01:30:00Z}, and is empty if that has another form. The copy that an operator's
   * retry makes of a failed task has the same time.
   */
  public Optional<Instant> occurrenceTime() {
    String id = eventId.replaceFirst("/retry-[0-9]+$", "");
    try {
      return Optional.of(Instant.parse(id.substring(id.lastIndexOf('/') + 1)));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  /**
   * The request's further attributes by their CloudEvents names, such as {@code traceparent}. The
   * map is unmodifiable and leaves out absent attributes. They belong to this object: {@link
   * #equals} ignores them, and a task that you construct has none.
   */
  public Map<String, String> attributes() {
    return TaskAttributes.of(this);
  }

  /** A copy with exactly these {@link #attributes}, for example for a test of a handler. */
  public Task withAttributes(Map<String, String> attributes) {
    Task copy =
        new Task(
            id,
            attempt,
            triesLeft,
            tenant,
            kind,
            source,
            eventId,
            subject,
            dueAt,
            claimedAt,
            idempotencyKey,
            dataContentType,
            data);
    TaskAttributes.attach(copy, attributes);
    return copy;
  }
}
