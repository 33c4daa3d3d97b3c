package io.escapement.dispatcher.http;

import com.fasterxml.jackson.core.JsonPointer;
import io.escapement.api.QueryResult;
import io.escapement.api.SendResult;
import io.escapement.dispatcher.execution.DetailedChannel.Report;
import io.escapement.dispatcher.http.Exchange.Answer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the responses of a provider mean. docs/reference/channels.md has the same rules as tables.
 */
record ResponseRules(
    Meaning accepted,
    Meaning replay,
    Meaning refused,
    Meaning rejected,
    Meaning unauthorized,
    Meaning found,
    Meaning notFound,
    @Nullable String messageIdHeader,
    @Nullable JsonPointer messageIdField,
    @Nullable JsonPointer queryMessageIdField) {

  /**
   * The statuses that indicate one result, and the bodies that indicate it despite a 2xx status.
   */
  record Meaning(Set<Integer> statuses, BodyRule body) {
    boolean has(Answer answer) {
      return statuses.contains(answer.status());
    }
  }

  private static final int MAX_DETAIL_CHARACTERS = 500;
  private static final int PROXY_AUTHENTICATION_REQUIRED = 407;

  Report<SendResult> ofCall(Answer answer, @Nullable Duration retryAfter) {
    SendResult failure = failureByStatus(answer, retryAfter);
    if (failure != null) {
      return new Report<>(failure, null, retryAfter);
    }
    List<JsonPointer> fields =
        fields(messageIdField, accepted, replay, refused, rejected, unauthorized);
    if (fields.isEmpty()) {
      return new Report<>(success(replay.has(answer), messageId(answer)));
    }
    JsonBody body = JsonBody.of(answer);
    String detail = summary(answer, body, fields);
    boolean replayed = replay.body().matches(body);
    boolean succeeded = replayed || accepted.body().matches(body);
    boolean denied = unauthorized.body().matches(body);
    boolean retry = refused.body().matches(body);
    boolean notAccepted = retry || rejected.body().matches(body);
    // A non-2xx status listed in "replay" counts as success, unless the body contradicts it.
    boolean statusDecides = !accepted.body().isSet() || answer.status() / 100 != 2;
    succeeded |= statusDecides;
    if (succeeded && !denied && !notAccepted) {
      String id = messageId(answer, body, messageIdField);
      return new Report<>(success(replayed || replay.has(answer), id), detail, null);
    }
    String why = withBody(detail, answer);
    if (succeeded || !(denied || notAccepted)) {
      failure = new SendResult.Unclear(why);
    } else if (denied) {
      failure = new SendResult.Unauthorized(why, notAccepted, retryAfter);
    } else {
      failure = retry ? new SendResult.Refused(why, retryAfter) : new SendResult.Rejected(why);
    }
    return new Report<>(failure, null, retryAfter);
  }

  /** Returns null for a status in {@code replay}, and for a 2xx that has no other meaning. */
  private @Nullable SendResult failureByStatus(Answer answer, @Nullable Duration retryAfter) {
    if (mayBeProxyFailure(answer)) {
      return new SendResult.Unclear(describe(answer));
    }
    if (replay.has(answer)) {
      return null;
    }
    if (answer.forwarded() && answer.status() == PROXY_AUTHENTICATION_REQUIRED) {
      boolean notForwarded = answer.header("Proxy-Authenticate") != null || refused.has(answer);
      return new SendResult.Unauthorized(describe(answer), notForwarded, retryAfter);
    }
    if (unauthorized.has(answer)) {
      return new SendResult.Unauthorized(describe(answer), refused.has(answer), retryAfter);
    }
    if (refused.has(answer)) {
      return new SendResult.Refused(describe(answer), retryAfter);
    }
    if (rejected.has(answer)) {
      return new SendResult.Rejected(describe(answer));
    }
    return answer.status() / 100 == 2 ? null : new SendResult.Unclear(describe(answer));
  }

  Report<QueryResult> ofQuery(Answer answer, @Nullable Duration retryAfter) {
    if (mayBeProxyFailure(answer) || !(found.has(answer) || notFound.has(answer))) {
      return new Report<>(new QueryResult.Failed(describe(answer)), null, retryAfter);
    }
    if (notFound.has(answer)) {
      return new Report<>(new QueryResult.NotFound(), null, retryAfter);
    }
    List<JsonPointer> fields = fields(queryMessageIdField, found, notFound);
    if (fields.isEmpty()) {
      return new Report<>(new QueryResult.Found(messageId(answer)));
    }
    JsonBody body = JsonBody.of(answer);
    String detail = summary(answer, body, fields);
    boolean isFound = !found.body().isSet() || found.body().matches(body);
    if (isFound == notFound.body().matches(body)) {
      return new Report<>(new QueryResult.Failed(withBody(detail, answer)), null, retryAfter);
    }
    return new Report<>(
        isFound
            ? new QueryResult.Found(messageId(answer, body, queryMessageIdField))
            : new QueryResult.NotFound(),
        detail,
        retryAfter);
  }

  /**
   * A proxy answers with some 5xx when it has lost the provider's response. What the provider
   * promises about that status does not hold then.
   */
  private static boolean mayBeProxyFailure(Answer answer) {
    return answer.forwarded() && answer.status() / 100 == 5;
  }

  private static SendResult success(boolean replayed, @Nullable String messageId) {
    return replayed ? new SendResult.Replayed(messageId) : new SendResult.Accepted(messageId);
  }

  private @Nullable String messageId(Answer answer, JsonBody body, @Nullable JsonPointer field) {
    String id = field == null ? null : body.id(field);
    return id == null ? messageId(answer) : id;
  }

  private @Nullable String messageId(Answer answer) {
    return messageIdHeader == null ? null : answer.header(messageIdHeader);
  }

  private static List<JsonPointer> fields(@Nullable JsonPointer id, Meaning... meanings) {
    return Stream.concat(Stream.of(meanings).flatMap(one -> one.body().fields()), Stream.of(id))
        .filter(Objects::nonNull)
        .distinct()
        .toList();
  }

  private static String summary(Answer answer, JsonBody body, List<JsonPointer> fields) {
    return "HTTP " + answer.status() + " (" + body.describe(fields) + ")";
  }

  private static String describe(Answer answer) {
    return withBody(
        "HTTP " + answer.status() + (answer.forwarded() ? " from the proxy or the provider" : ""),
        answer);
  }

  private static String withBody(String summary, Answer answer) {
    String body = JsonBody.shorten(answer.text(), MAX_DETAIL_CHARACTERS);
    return body.isEmpty() ? summary : summary + ": " + body;
  }
}
