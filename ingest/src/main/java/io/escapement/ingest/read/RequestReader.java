package io.escapement.ingest.read;

import io.cloudevents.CloudEvent;
import io.escapement.ledger.Limits;
import io.escapement.ledger.RequestAttribute;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.Submission;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Reads records of the requests topics. {@code partition} is the index of the partition's position
 * in the batch.
 */
public final class RequestReader extends CloudEventReader<Integer, Submission> {

  /** Kinds can't begin like this. */
  static final String COMMANDS = "escapement.";

  private final String requestsTopic;

  /** The topic of a tenant is named {@code requestsTopic}, a dot and the tenant. */
  public RequestReader(String requestsTopic, int maxPayloadBytes) {
    super(maxPayloadBytes);
    this.requestsTopic = requestsTopic;
  }

  /**
   * Whether a record is a command of an application, about an earlier request. {@link
   * CommandReader} reads it.
   */
  public static boolean isCommand(ConsumerRecord<byte[], byte[]> record) {
    String type = type(record, COMMANDS);
    return type != null && type.startsWith(COMMANDS);
  }

  @Override
  Submission accepted(
      ConsumerRecord<byte[], byte[]> record,
      Integer partition,
      CloudEvent event,
      EventAttributes attributes,
      @Nullable String contentType)
      throws InvalidAttribute {
    String subject = attributes.text("subject", Limits.SUBJECT_BYTES);
    String tenant = tenant(record.topic(), attributes);
    if (contentType != null) {
      WireText.require(BinaryMode.CONTENT_TYPE, contentType, Limits.CONTENT_TYPE_BYTES);
    }
    RequestTimes times = RequestTimes.of(event.getTime(), record, attributes);
    return new Submission.Request(
        partition,
        record.offset(),
        event.getSource().toString(),
        event.getId(),
        tenant,
        event.getType(),
        subject,
        times.issuedAt(),
        times.dueAt(),
        times.expiresAt(),
        maxAttempts(attributes),
        contentType == null ? BinaryMode.otherContentType(record.headers()) : contentType,
        value(record),
        envelope(record),
        passedOn(record.headers(), attributes));
  }

  /**
   * Instrumentation sets plain headers instead of the event's attributes. A value that can't be
   * stored is left out, and does not make the request invalid.
   */
  private static Map<RequestAttribute, String> passedOn(Headers headers, EventAttributes event) {
    Map<RequestAttribute, String> found = new EnumMap<>(RequestAttribute.class);
    for (RequestAttribute attribute : RequestAttribute.values()) {
      String value = event.get(attribute.key());
      Header header = headers.lastHeader(attribute.key());
      if (value == null && header != null && header.value() != null) {
        value = new String(header.value(), StandardCharsets.UTF_8);
      }
      if (value != null && WireText.problem(value, Limits.ATTRIBUTE_BYTES) == null) {
        found.put(attribute, value);
      }
    }
    return found;
  }

  private String tenant(String topic, EventAttributes attributes) throws InvalidAttribute {
    String named = attributes.text("tenant", Limits.TENANT_BYTES);
    String owner = ownerOf(topic, requestsTopic);
    if (owner == null) {
      String tenant = attributes.requiredText("tenant", Limits.TENANT_BYTES);
      if (tenant.startsWith(" ") || tenant.endsWith(" ")) {
        throw new InvalidAttribute("tenant", "begins or ends with a space; remove it");
      }
      return tenant;
    }
    String problem = WireText.problem(owner, Limits.TENANT_BYTES);
    if (problem != null) {
      throw new InvalidAttribute("tenant", "the topic's tenant is " + problem);
    }
    if (named != null && !named.equals(owner)) {
      throw new InvalidAttribute(
          "tenant", WireText.quote(named) + " on the topic of " + WireText.quote(owner));
    }
    return owner;
  }

  /** The tenant of a requests topic; null for the shared one. */
  public static @Nullable String ownerOf(String topic, String requestsTopic) {
    return topic.startsWith(requestsTopic + ".")
        ? topic.substring(requestsTopic.length() + 1)
        : null;
  }

  private static @Nullable Integer maxAttempts(EventAttributes attributes) throws InvalidAttribute {
    Long attempts = attributes.wholeNumber("maxattempts");
    if (attempts == null) {
      return null;
    }
    if (attempts < 1 || attempts > Limits.MAX_ATTEMPTS) {
      throw new InvalidAttribute(
          "maxattempts", attempts + " is not between 1 and " + Limits.MAX_ATTEMPTS);
    }
    return Math.toIntExact(attempts);
  }

  @Override
  @SuppressWarnings("NullAway") // NullAway misses that the value is nullable.
  Submission refused(
      ConsumerRecord<byte[], byte[]> record,
      Integer partition,
      boolean oversize,
      String reason,
      EventAttributes attributes,
      byte @Nullable [] value) {
    String owner = ownerOf(record.topic(), requestsTopic);
    boolean ownerValid = owner != null && WireText.problem(owner, Limits.TENANT_BYTES) == null;
    return new Submission.Refused(
        partition,
        record.offset(),
        oversize ? Decision.OVERSIZE : Decision.INVALID,
        reason,
        attributes.textIfValid("source", Limits.NAMESPACE_BYTES),
        attributes.textIfValid("id", Limits.ID_BYTES),
        ownerValid ? owner : attributes.textIfValid("tenant", Limits.TENANT_BYTES),
        attributes.textIfValid("type", Limits.KIND_BYTES),
        value,
        envelope(record));
  }
}
