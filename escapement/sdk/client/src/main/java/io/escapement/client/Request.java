package io.escapement.client;

import io.escapement.event.EventData;
import io.escapement.event.JsonEvent;
import io.escapement.event.JsonMember;
import io.escapement.event.JsonType;
import io.escapement.event.MalformedEventException;
import io.escapement.event.MediaTypes;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A request for a task. Immutable: each method returns a changed copy.
 *
 * <p>Source and id identify it. The same request can be sent again without being done twice, also
 * by another process, if both set the same id. Without {@link #source}, the source is made from the
 * kind; without {@link #id}, the id is random.
 *
 * <p>A request can serve as a template: a copy with another id, source or subject is a new request,
 * and its time, {@link #in} and {@link #within} count from the call that made the copy. Submitting
 * a request again changes none of its times.
 */
public final class Request {

  private static final String TIME = "time";
  private static final String DELAY = "delayms";
  private static final String TTL = "ttlms";

  /**
   * The extension attribute that names the key of the Kafka record. It is not the standard
   * "partitionkey": events may have that already, while their cancellations rely on "source|id".
   */
  static final String PARTITION_KEY = "escapementkey";

  private final Map<String, String> attributes;
  private final RequestValue value;

  /** Whether the value is a whole CloudEvent, to be sent as it is. */
  private final boolean structured;

  /** The given milliseconds of the attributes that are relative to the event's time. */
  private final Map<String, Long> durations;

  private final InstantSource clock;

  private Request(
      Map<String, String> attributes,
      RequestValue value,
      boolean structured,
      Map<String, Long> durations,
      InstantSource clock) {
    this.attributes = attributes;
    this.value = value;
    this.structured = structured;
    this.durations = durations;
    this.clock = clock;
  }

  /** A request that is due at once. */
  public static Request of(String kind) {
    return of(kind, InstantSource.system());
  }

  static Request of(String kind, InstantSource clock) {
    Map<String, String> attributes = new LinkedHashMap<>();
    attributes.put("specversion", "1.0");
    attributes.put("type", Objects.requireNonNull(kind, "kind"));
    attributes.put("source", "/" + kind);
    attributes.put("id", UUID.randomUUID().toString());
    attributes.put(TIME, now(clock).toString());
    return new Request(attributes, RequestValue.EMPTY, false, Map.of(), clock);
  }

  /**
   * A request from a complete CloudEvent in JSON. It is sent as it is, even if it is not valid; the
   * receipt then says what is wrong. Only an event of more than 10 MiB, or with more than 1,000
   * levels of objects and arrays, is {@link Receipt.Invalid} without being sent.
   */
  public static Request ofEvent(byte[] json) {
    Map<String, String> attributes = new LinkedHashMap<>();
    RequestValue value = RequestValue.ofEvent(json, member -> identify(member, attributes));
    return new Request(attributes, value, true, Map.of(), InstantSource.system());
  }

  /** Keeps the attributes that the keys of its record and its answers are made from. */
  private static void identify(JsonMember member, Map<String, String> attributes) {
    String text =
        switch (member.name()) {
          case "source", "id", "type", "subject" -> string(member);
          // An extension may be written as a number.
          case "tenant", PARTITION_KEY -> member.text();
          default -> null;
        };
    if (text != null) {
      attributes.put(member.name(), text);
    }
  }

  private static @Nullable String string(JsonMember member) {
    return member.type() == JsonType.STRING ? member.text() : null;
  }

  public Request id(String id) {
    return identifiedBy("id", id);
  }

  public Request source(String source) {
    return identifiedBy("source", source);
  }

  /** The tenant whose budget is used. Default: the client's tenant. */
  public Request tenant(String tenant) {
    return with("tenant", tenant);
  }

  /** The recipient, for kinds that are routed by preference. After {@link #key}, the new key. */
  public Request subject(String subject) {
    return attributes.containsKey(PARTITION_KEY) ? key(subject) : identifiedBy("subject", subject);
  }

  /**
   * The key, for kinds that order or replace their tasks. It is the subject, and also the key of
   * the Kafka record, so that all requests with this key are in one partition. Cancel and
   * reschedule such a request with a {@code Request} that has the key.
   */
  public Request key(String key) {
    return identifiedBy("subject", key).with(PARTITION_KEY, key);
  }

  /** Due this long after this call. Replaces {@link #at}. */
  public Request in(Duration delay) {
    return without("dueat").fromNow(DELAY, delay);
  }

  /** Due at this time. Replaces {@link #in}. */
  public Request at(Instant due) {
    return without(DELAY).with("dueat", due.toString());
  }

  /** The task is no longer worth doing this long after this call. */
  public Request within(Duration time) {
    return fromNow(TTL, time);
  }

  public Request maxAttempts(int attempts) {
    return with("maxattempts", Integer.toString(attempts));
  }

  /** What the handler gets: JSON. More than 10 MiB are {@link Receipt.Invalid} and not sent. */
  public Request data(String json) {
    return withData(RequestValue.of(json), MediaTypes.JSON);
  }

  public Request data(byte[] bytes, String contentType) {
    return withData(RequestValue.of(bytes), contentType);
  }

  private Request withData(RequestValue data, String contentType) {
    Map<String, String> copy = copy();
    copy.put(EventData.DATA_CONTENT_TYPE, contentType);
    return new Request(copy, data, false, durations, clock);
  }

  Request with(String name, String text) {
    Map<String, String> copy = copy();
    copy.put(name, Objects.requireNonNull(text, name));
    return new Request(copy, value, false, durations, clock);
  }

  private Request without(String name) {
    Map<String, String> copy = copy();
    Map<String, Long> others = new HashMap<>(durations);
    copy.remove(name);
    others.remove(name);
    return new Request(copy, value, false, others, clock);
  }

  private Request identifiedBy(String name, String text) {
    Map<String, String> copy = copy();
    if (!Objects.requireNonNull(text, name).equals(copy.put(name, text))) {
      copy.put(TIME, now(clock).toString());
      durations.forEach((attribute, millis) -> copy.put(attribute, Long.toString(millis)));
    }
    return new Request(copy, value, false, durations, clock);
  }

  /** Sets the event's time to now. The other relative attribute keeps its absolute time. */
  private Request fromNow(String name, Duration duration) {
    Map<String, String> copy = copy();
    Instant now = now(clock);
    Instant before = Instant.parse(Objects.requireNonNull(copy.put(TIME, now.toString())));
    long passed = Duration.between(before, now).toMillis();
    copy.computeIfPresent(DELAY, (same, millis) -> shorten(millis, passed));
    copy.computeIfPresent(TTL, (same, millis) -> shorten(millis, passed));
    copy.put(name, Long.toString(duration.toMillis()));
    Map<String, Long> given = new HashMap<>(durations);
    given.put(name, duration.toMillis());
    return new Request(copy, value, false, given, clock);
  }

  /** A negative value stays, so that the receipt names it. */
  private static String shorten(String millis, long by) {
    long given = Long.parseLong(millis);
    return given < 0 ? millis : Long.toString(Math.max(0, given - by));
  }

  private static Instant now(InstantSource clock) {
    return clock.instant().truncatedTo(ChronoUnit.MILLIS);
  }

  private Map<String, String> copy() {
    if (structured) {
      throw new IllegalStateException("a request made by ofEvent can't be changed");
    }
    return new LinkedHashMap<>(attributes);
  }

  Map<String, String> attributes() {
    return attributes;
  }

  byte[] value() {
    return value.bytes();
  }

  /** The receipt of a request that exceeds the limits of every ledger; otherwise null. */
  Receipt.@Nullable Invalid refusal() {
    return value.refusal();
  }

  boolean isStructured() {
    return structured;
  }

  boolean is(String type) {
    return type.equals(attributes.get("type"));
  }

  boolean isCommand() {
    return attributes.getOrDefault("type", "").startsWith(Commands.PREFIX);
  }

  /** The same command with a new id, so that it is executed again. */
  Request repeated() {
    return of(attributes.getOrDefault("type", ""))
        .source(attributes.getOrDefault("source", ""))
        .data(eventData(), "application/json");
  }

  /** Its id or, for a command, the id of its request; null if that can't be read. */
  @Nullable String requestId() {
    if (!isCommand()) {
      return attributes.get("id");
    }
    Map<String, @Nullable String> arguments = new HashMap<>();
    try {
      JsonEvent.forEachMember(eventData(), member -> arguments.put(member.name(), string(member)));
    } catch (MalformedEventException e) {
      return null;
    }
    return arguments.get("event_id");
  }

  /** Empty if an event has no data that can be read. */
  private byte[] eventData() {
    try {
      return structured ? EventData.of(JsonEvent.CONTENT_TYPE, value()).bytes() : value();
    } catch (MalformedEventException e) {
      return new byte[0];
    }
  }

  /** "source|id"; for a command, that of its request. Null if the event has no identity. */
  @Nullable String identity() {
    String source = attributes.get("source");
    String id = requestId();
    return source == null || id == null ? null : source + "|" + id;
  }

  /** Whether ingest may find an identity that the client does not know, as in a wrapped event. */
  boolean hidesIdentity() {
    return !attributes.containsKey("source")
        || !attributes.containsKey("id")
        || MediaTypes.isJsonEvent(attributes.get(EventData.DATA_CONTENT_TYPE));
  }

  /**
   * The keys that its receipt and outcomes can have. Only the ledger knows whether its kind is
   * routed by preference, which replaces the source with the recipient.
   */
  List<String> answerKeys(String tenant) {
    String source = attributes.get("source");
    String id = attributes.get("id");
    String subject = attributes.get("subject");
    if (source == null || id == null) {
      return List.of();
    }
    String key = source + "|" + id;
    if (subject == null) {
      return List.of(key);
    }
    String escaped = tenant.replace("%", "%25").replace("/", "%2F");
    return List.of(key, "escapement:" + escaped + "/" + subject + "|" + id);
  }
}
