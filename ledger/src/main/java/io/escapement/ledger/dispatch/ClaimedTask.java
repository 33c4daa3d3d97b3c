package io.escapement.ledger.dispatch;

import io.escapement.ledger.RequestAttribute;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A task with a lease.
 *
 * @param attempt the fencing token: completion and renewal must name it
 * @param uncertain whether an earlier call may have been accepted
 * @param address the recipient's address; null unless the kind is routed by preference
 * @param lease its duration, from the claim or the last renewal
 * @param timeout the longest duration of the call or the handler
 * @param triesLeft how many attempts may follow this one
 * @param idempotencyKey the same for every attempt of the task
 * @param namespace the source of the request
 * @param id the id of the request
 * @param value the value of the request, unchanged
 * @param acceptedAt when the request was accepted
 * @param attributeValues one for each {@link RequestAttribute}, in order; null if it is absent
 */
public record ClaimedTask(
    long task,
    int attempt,
    String tenant,
    String kind,
    String channel,
    int slot,
    Action action,
    boolean uncertain,
    @Nullable String address,
    Duration lease,
    Duration timeout,
    Instant dueAt,
    Instant claimedAt,
    int triesLeft,
    String idempotencyKey,
    String namespace,
    String id,
    @Nullable String subject,
    @Nullable String contentType,
    byte[] value,
    Instant acceptedAt,
    List<@Nullable String> attributeValues) {

  @SuppressWarnings("EnumOrdinal") // The claim selects them in this order.
  public @Nullable String attribute(RequestAttribute attribute) {
    return attributeValues.get(attribute.ordinal());
  }

  /** The attributes that the request has, by {@link RequestAttribute#key}. */
  public Map<String, String> attributes() {
    Map<String, String> attributes = new HashMap<>();
    RequestAttribute[] all = RequestAttribute.values();
    for (int i = 0; i < all.length; i++) {
      String text = attributeValues.get(i);
      if (text != null) {
        attributes.put(all[i].key(), text);
      }
    }
    return attributes;
  }

  /** What the attempt has to do. */
  public enum Action {
    /** Run a handler in this database. */
    RUN,
    /** Make the call. */
    SEND,
    /** Query whether an earlier call was accepted. */
    QUERY
  }
}
