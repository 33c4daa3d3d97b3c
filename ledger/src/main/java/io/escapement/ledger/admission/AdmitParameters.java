package io.escapement.ledger.admission;

import static io.escapement.ledger.admission.IngestLedger.micros;
import static java.util.stream.Collectors.joining;

import io.escapement.ledger.Limits;
import io.escapement.ledger.RequestAttribute;
import io.escapement.ledger.Sql;
import io.escapement.ledger.Texts;
import io.escapement.ledger.admission.Submission.Refused;
import io.escapement.ledger.admission.Submission.Request;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The arrays that the SQL function {@code admit} takes, each bound by its name. */
final class AdmitParameters {

  private record Parameter(String name, Function<AdmissionBatch, Sql.SqlArray> array) {}

  private interface Field<T> {
    @Nullable Object of(T source);
  }

  private static final List<Parameter> ALL =
      Stream.concat(
              Stream.of(
                  ofPartition("topics", "text", p -> p.partition().topic()),
                  ofPartition("topic_ids", "uuid", p -> p.partition().topicId()),
                  ofPartition("partitions", "int4", p -> p.partition().partition()),
                  ofPartition("expected", "int8", PositionAdvance::expected),
                  ofPartition("next", "int8", PositionAdvance::next),
                  ofPartition("epochs", "int4", PositionAdvance::epoch),
                  ofPartition("hold", "text", p -> p.whenFull().sqlName()),
                  ofRecord("position", "int4", s -> s.positionIndex() + 1),
                  ofRecord("offset", "int8", Submission::offset),
                  ofRecord("envelope", "bytea", s -> s.envelope().encode()),
                  ofEither("value", "bytea", Request::value, Refused::value),
                  ofEither("refused", "text", r -> null, r -> r.decision().wireName()),
                  text("reason", r -> null, Refused::reason, Limits.DETAIL_BYTES),
                  text("namespace", Request::namespace, Refused::namespace, Limits.NAMESPACE_BYTES),
                  text("event_id", Request::id, Refused::id, Limits.ID_BYTES),
                  text("tenant", Request::tenant, Refused::tenant, Limits.TENANT_BYTES),
                  text("kind", Request::kind, Refused::kind, Limits.KIND_BYTES),
                  ofRequest("subject", "text", Request::subject),
                  ofRequest("issued", "int8", r -> micros(r.issuedAt())),
                  ofRequest("due", "int8", r -> micros(r.dueAt())),
                  ofRequest("expires", "int8", r -> micros(r.expiresAt())),
                  ofRequest("max_attempts", "int4", Request::maxAttempts),
                  ofRequest("content_type", "text", Request::contentType)),
              Stream.of(RequestAttribute.values())
                  .map(one -> ofRequest(one.key(), "text", r -> r.attributes().get(one))))
          .toList();

  /** The parameters in named notation, in the order of {@link #arguments}. */
  static final String SQL =
      ALL.stream().map(one -> "p_" + one.name() + " => ?").collect(joining(", "));

  private AdmitParameters() {}

  static Object[] arguments(AdmissionBatch batch) {
    return ALL.stream().map(one -> one.array().apply(batch)).toArray();
  }

  private static Parameter ofPartition(String name, String type, Field<PositionAdvance> field) {
    return new Parameter(
        name, batch -> Sql.array(type, batch.positions().stream().map(field::of).toList()));
  }

  private static Parameter ofRecord(String name, String type, Field<Submission> field) {
    return new Parameter(
        name, batch -> Sql.array(type, batch.submissions().stream().map(field::of).toList()));
  }

  private static Parameter ofEither(
      String name, String type, Field<Request> request, Field<Refused> refused) {
    return ofRecord(
        name, type, s -> s instanceof Request r ? request.of(r) : refused.of((Refused) s));
  }

  private static Parameter ofRequest(String name, String type, Field<Request> field) {
    return ofEither(name, type, field, r -> null);
  }

  /** The text of a refused record may be anything. */
  private static Parameter text(
      String name, Field<Request> request, Function<Refused, @Nullable String> refused, int bytes) {
    return ofEither(name, "text", request, r -> Texts.storable(refused.apply(r), bytes));
  }
}
