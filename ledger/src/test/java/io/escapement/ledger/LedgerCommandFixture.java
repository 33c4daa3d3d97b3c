package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.CommandAnswer;
import io.escapement.ledger.admission.CommandDecision;
import io.escapement.ledger.admission.CommandRecord;
import io.escapement.ledger.admission.CommandResult;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A ledger and one partition of the commands topic. */
abstract class LedgerCommandFixture {

  static final String TOPIC = "commands";

  final UUID topicId = UUID.randomUUID();
  @RegisterExtension final TestLedger db = TestLedger.reused();
  final IngestLedger ingest = db.ingest();
  final DispatchLedger worker = db.dispatcher();
  final TestOperator operator = db.operator();
  long position;
  private int claims;

  @AfterEach
  void audit() {
    assertThat(operator.audit()).isEmpty();
  }

  CommandRecord from(String source, String id, String type, String data) {
    PositionAdvance advance =
        new PositionAdvance(
            new PartitionKey(TOPIC, topicId, 3), position == 0 ? null : position, position + 1);
    position++;
    return new CommandRecord.Command(
        advance,
        position - 1,
        source,
        id,
        type,
        data,
        Instant.now(),
        data.getBytes(UTF_8),
        RecordEnvelope.EMPTY);
  }

  CommandAnswer command(String id, String type, String data) {
    return operator.command(from("/ops", id, type, data));
  }

  List<CommandResult> execute(String id, String type, String data) {
    CommandAnswer.Decided answer = decided(command(id, type, data));
    assertThat(answer.reason()).as(type).isNull();
    assertThat(answer.decision()).as(type).isEqualTo(CommandDecision.EXECUTED);
    return answer.results();
  }

  org.assertj.core.api.AbstractStringAssert<?> refused(String id, String type, String data) {
    CommandAnswer.Decided answer = decided(command(id, type, data));
    assertThat(answer.decision()).as(type + " " + id).isEqualTo(CommandDecision.INVALID);
    assertThat(answer.results()).isEmpty();
    return assertThat(answer.reason());
  }

  static CommandAnswer.Decided decided(CommandAnswer answer) {
    assertThat(answer).isInstanceOf(CommandAnswer.Decided.class);
    return (CommandAnswer.Decided) answer;
  }

  List<OutboxEvent.CommandReceipt> receipts() {
    return db.events().stream()
        .filter(OutboxEvent.CommandReceipt.class::isInstance)
        .map(OutboxEvent.CommandReceipt.class::cast)
        .toList();
  }

  void define(String channel, String kind) {
    operator.defineChannel(TestOperator.opaque(channel, Duration.ofSeconds(5)), "test");
    operator.defineKind(KindDefinition.local(kind).withChannel(channel), "test");
  }

  long submit(String id, String kind) {
    db.submit(ingest, request(id).kind(kind).build());
    return db.number("select max(id) from escapement.task");
  }

  long parked(String id) {
    long task = submit(id, "letter");
    worker.claims().claim("claim " + claims++, WorkFilter.ANY, List.of(task), Integer.MAX_VALUE);
    worker.attempts().observe(List.of(Observation.of(task, 1, Observation.Seen.TIMEOUT, null)));
    return task;
  }

  static List<String> plain(List<CommandResult> results) {
    return results.stream()
        .map(one -> one.target() + "=" + one.result())
        .collect(Collectors.toList());
  }

  static String json(String text) {
    return text.replace('\'', '"');
  }
}
