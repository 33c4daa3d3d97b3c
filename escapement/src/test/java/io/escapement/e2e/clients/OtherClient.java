package io.escapement.e2e.clients;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A way to use Escapement's topics without Escapement's client. */
public interface OtherClient {

  /** The modes of CloudEvents' Kafka binding. */
  enum Mode {
    BINARY,
    STRUCTURED
  }

  /** Builds each event anew, and sends them in order. */
  void send(String topic, Mode mode, List<Draft> drafts) throws Exception;

  /**
   * Starts to read topics from their beginning.
   *
   * @param events are read as CloudEvents
   * @param others are read as text
   */
  Subscription read(List<String> events, List<String> others) throws Exception;

  /**
   * What an application knows about an event.
   *
   * @param key of the Kafka record
   * @param data JSON
   */
  record Draft(
      String key,
      String source,
      String id,
      String type,
      @Nullable String tenant,
      @Nullable Integer delayms,
      @Nullable String data) {

    /** Those that it has, without the content type. */
    Map<String, Object> attributes() {
      Map<String, Object> attributes = new LinkedHashMap<>();
      attributes.put("specversion", "1.0");
      attributes.put("source", source);
      attributes.put("id", id);
      attributes.put("type", type);
      if (tenant != null) {
        attributes.put("tenant", tenant);
      }
      if (delayms != null) {
        attributes.put("delayms", delayms);
      }
      return attributes;
    }
  }

  /**
   * A record as the client has read it.
   *
   * @param attributes those of a CloudEvent; the headers of another record
   */
  record Seen(
      String topic, @Nullable String key, Map<String, String> attributes, @Nullable String value) {}

  /** Reads until it is closed. */
  interface Subscription extends AutoCloseable {

    /** All records so far. Throws if the client could not read one. */
    List<Seen> seen() throws Exception;

    @Override
    void close();
  }
}
