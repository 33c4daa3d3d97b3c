package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.ledger.admission.Submission;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Adds tasks of one tenant to the ledger like ingest, one per transaction, due immediately. */
final class TaskSender implements AutoCloseable {

  private final IngestLedger ledger;
  private final PartitionKey partition;
  private final String tenant;
  private final byte[] value;
  private @Nullable Long position;
  private long next;

  TaskSender(BenchInstance instance, String tenant, int valueBytes) {
    this.ledger = new IngestLedger(instance.config().ledger());
    this.partition = new PartitionKey(instance.names().requests(), UUID.randomUUID(), 0);
    this.tenant = tenant;
    this.value = new byte[valueBytes];
  }

  void send() {
    Submission request =
        new Submission.Request(
            0,
            next,
            BenchInstance.SOURCE,
            "sent-" + next,
            tenant,
            BenchHandler.KIND,
            null,
            Instant.now(),
            null,
            null,
            null,
            "application/octet-stream",
            value,
            RecordEnvelope.EMPTY,
            Map.of());
    AdmissionBatch batch =
        new AdmissionBatch(
            List.of(new PositionAdvance(partition, position, next + 1)), List.of(request));
    Admission answer = ledger.admit(batch);
    if (!(answer instanceof Admission.Decided decided)
        || decided.decisions().getFirst().decision() != Decision.ACCEPTED) {
      throw new CommandFailure("a task was not accepted: " + answer);
    }
    next++;
    position = next;
  }

  @Override
  public void close() {
    ledger.close();
  }
}
