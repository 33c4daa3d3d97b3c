package io.escapement.ingest.read;

import io.cloudevents.CloudEvent;
import io.escapement.event.EventData;
import io.escapement.event.MalformedEventException;
import io.escapement.event.MediaTypes;
import io.escapement.ledger.Limits;
import io.escapement.ledger.admission.CommandDecision;
import io.escapement.ledger.admission.CommandRecord;
import io.escapement.ledger.admission.PositionAdvance;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads records of the commands topic: the event's type names an operator function, and its data is
 * a JSON object with the arguments. The ledger validates the arguments.
 */
public final class CommandReader extends CloudEventReader<PositionAdvance, CommandRecord> {

  private static final String DATA = "data";

  public CommandReader(int maxPayloadBytes) {
    super(maxPayloadBytes);
  }

  @Override
  CommandRecord accepted(
      ConsumerRecord<byte[], byte[]> record,
      PositionAdvance position,
      CloudEvent event,
      EventAttributes attributes,
      @Nullable String contentType)
      throws InvalidAttribute {
    refuseDelay(event.getType(), attributes);
    byte[] value = value(record);
    String data = WireText.decode(arguments(contentType, value));
    if (data == null) {
      throw new InvalidAttribute(DATA, "not UTF-8");
    }
    if (data.indexOf('\0') >= 0) {
      throw new InvalidAttribute(DATA, "has the control character U+0000");
    }
    return new CommandRecord.Command(
        position,
        record.offset(),
        event.getSource().toString(),
        event.getId(),
        event.getType(),
        data,
        RequestTimes.issuedAt(event.getTime(), record),
        value,
        envelope(record));
  }

  private static byte[] arguments(@Nullable String contentType, byte[] value)
      throws InvalidAttribute {
    EventData data;
    try {
      data = EventData.of(contentType, value);
    } catch (MalformedEventException e) {
      throw new InvalidAttribute("value", String.valueOf(e.getMessage()));
    }
    String type = data.contentType();
    if (type != null && !MediaTypes.isJson(type)) {
      throw new InvalidAttribute(
          EventData.DATA_CONTENT_TYPE, WireText.quote(type) + " is not application/json");
    }
    if (data.bytes().length == 0) {
      throw new InvalidAttribute(DATA, "missing");
    }
    return data.bytes();
  }

  /**
   * Refuses a delay, except in an application's command. That may be a copy of its request, delay
   * included, and refusing such a cancellation would let the task run.
   */
  private static void refuseDelay(String type, EventAttributes attributes) throws InvalidAttribute {
    for (String name : List.of("delayms", "dueat")) {
      if (attributes.get(name) != null && !type.startsWith(RequestReader.COMMANDS)) {
        throw new InvalidAttribute(name, "commands are executed at once; remove it");
      }
    }
  }

  @Override
  @SuppressWarnings("NullAway") // NullAway misses that the value is nullable.
  CommandRecord refused(
      ConsumerRecord<byte[], byte[]> record,
      PositionAdvance position,
      boolean oversize,
      String reason,
      EventAttributes attributes,
      byte @Nullable [] value) {
    return new CommandRecord.Refused(
        position,
        record.offset(),
        oversize ? CommandDecision.OVERSIZE : CommandDecision.INVALID,
        reason,
        attributes.textIfValid("source", Limits.NAMESPACE_BYTES),
        attributes.textIfValid("id", Limits.ID_BYTES),
        attributes.textIfValid("type", Limits.KIND_BYTES),
        value,
        envelope(record));
  }
}
