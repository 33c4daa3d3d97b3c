package io.escapement.ingest.decide;

import io.escapement.ingest.read.DelayedReader;
import io.escapement.ingest.read.RequestReader;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.Submission;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the ledger admit or refuse a batch of requests in one transaction.
 *
 * <p>If another process has moved the position of a partition, its records are dropped and the rest
 * is decided again. If the ledger can't store a batch, it is decided record by record, and records
 * that can't be stored are refused. If a plain request fails too, or many in a row, the ledger is
 * at fault: then nothing more is refused, and the batch fails.
 */
public final class RequestDecider implements Decider {

  private static final Logger LOG = LoggerFactory.getLogger(RequestDecider.class);

  private static final int MAX_UNSTORABLE_IN_A_ROW = 10;

  /** A duplicate key: another process was faster, or a restored sequence is behind. */
  private static final String LOST_RACE = "23505";

  private static final String TIMED_OUT = "57014";

  private final IngestLedger ledger;
  private final TopicNames topics;
  private final IngestStats stats;
  private int unstorableInARow;

  public RequestDecider(IngestLedger ledger, TopicNames topics, IngestStats stats) {
    this.ledger = ledger;
    this.topics = topics;
    this.stats = stats;
  }

  @Override
  public Callable<BatchResult> prepare(List<PartitionBatch> batch, int maxPayloadBytes) {
    RequestReader reader = new RequestReader(topics.requests(), maxPayloadBytes);
    AdmissionBatch requests = read(batch, reader);
    return () -> decide(batch, requests, reader);
  }

  private AdmissionBatch read(List<PartitionBatch> batch, RequestReader reader) {
    List<PositionAdvance> positions = new ArrayList<>(batch.size());
    List<Submission> submissions = new ArrayList<>();
    for (PartitionBatch part : batch) {
      int index = positions.size();
      positions.add(part.advance());
      if (topics.hasDelayedRecords(part.partition().topic())) {
        DelayedReader delayed =
            new DelayedReader(
                topics, DelayedReader.keptBytes(reader.maxPayloadBytes()), InstantSource.system());
        part.records().forEach(record -> submissions.add(delayed.read(record, index)));
      } else {
        part.records().forEach(record -> submissions.add(reader.read(record, index)));
      }
    }
    return new AdmissionBatch(positions, submissions);
  }

  private BatchResult decide(
      List<PartitionBatch> batch, AdmissionBatch requests, RequestReader reader) {
    BatchResult result = new BatchResult();
    List<PartitionBatch> left = batch;
    AdmissionBatch content = requests;
    while (!left.isEmpty()) {
      Admission admission;
      try {
        admission = admit(content);
      } catch (LedgerException e) {
        // Comparing the data of many large retries can take too long for one statement.
        if (!e.blamesContent() && !TIMED_OUT.equals(e.sqlState())) {
          throw e;
        }
        LOG.warn("a batch can't be stored, deciding it record by record: {}", Texts.oneLine(e));
        decideOneByOne(left, reader, result);
        return result;
      }
      left = add(admission, left, result);
      content = read(left, reader);
    }
    return result;
  }

  private void decideOneByOne(
      List<PartitionBatch> batch, RequestReader reader, BatchResult result) {
    for (PartitionBatch part : batch) {
      for (PartitionBatch alone : part.split(record -> true)) {
        int fenced = result.fenced().size();
        add(decideAlone(alone, reader), List.of(alone), result);
        if (result.fenced().size() > fenced || result.committed().getLast().waitsAt() != null) {
          break;
        }
      }
    }
  }

  private Admission decideAlone(PartitionBatch alone, RequestReader reader) {
    AdmissionBatch content = read(List.of(alone), reader);
    try {
      return admit(content);
    } catch (LedgerException e) {
      if (!e.blamesContent()
          || LOST_RACE.equals(e.sqlState())
          || alone.records().isEmpty()
          || unstorableInARow >= MAX_UNSTORABLE_IN_A_ROW) {
        throw e;
      }
      if (content.submissions().getFirst() instanceof Submission.Request request) {
        ledger.probe(request.kind());
      }
      Admission admission = refuse(alone, reader, e);
      unstorableInARow++;
      stats.isolatedRecords.increment();
      return admission;
    }
  }

  private Admission admit(AdmissionBatch batch) {
    Admission admission = ledger.admit(batch, true);
    if (admission instanceof Admission.Decided) {
      unstorableInARow = 0;
    }
    return admission;
  }

  private Admission refuse(PartitionBatch alone, RequestReader reader, LedgerException failure) {
    ConsumerRecord<byte[], byte[]> record = alone.records().getFirst();
    LOG.error(
        "{} at offset {} can't be stored and is refused: {}",
        alone.partition(),
        record.offset(),
        Texts.oneLine(failure));
    String reason = "record: the ledger can't store it (SQLSTATE " + failure.sqlState() + ")";
    return reader.refuse(
        record,
        0,
        reason,
        refusal -> ledger.admit(new AdmissionBatch(List.of(alone.advance()), List.of(refusal))));
  }

  /** Adds an answer to the result, and returns what is still to be decided. */
  private List<PartitionBatch> add(
      Admission admission, List<PartitionBatch> batch, BatchResult result) {
    return switch (admission) {
      case Admission.Decided decided -> {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        for (int i = 0; i < batch.size(); i++) {
          BatchResult.Committed one = committed(batch.get(i), i, decided.held());
          result.committed().add(one);
          records.addAll(batch.get(i).records().subList(0, one.records()));
        }
        if (decided.decisions().size() != records.size()) {
          throw new IllegalStateException(
              decided.decisions().size() + " decisions for " + records.size() + " records");
        }
        decided.decisions().forEach(one -> stats.decided(one.decision().wireName()));
        stats.committed(records);
        yield List.of();
      }
      case Admission.Fenced fenced -> {
        List<PartitionBatch> left = new ArrayList<>(batch);
        left.removeIf(part -> fenced.partitions().contains(part.advance().partition()));
        if (left.size() == batch.size()) {
          throw new IllegalStateException("fenced without a partition");
        }
        batch.stream().filter(part -> !left.contains(part)).forEach(result.fenced()::add);
        yield left;
      }
    };
  }

  private static BatchResult.Committed committed(
      PartitionBatch part, int index, List<Admission.Decided.Held> held) {
    List<ConsumerRecord<byte[], byte[]>> records = part.records();
    for (Admission.Decided.Held one : held) {
      if (one.positionIndex() == index) {
        int decided = 0;
        while (records.get(decided).offset() < one.offset()) {
          decided++;
        }
        return new BatchResult.Committed(
            part, decided, one.offset(), new BatchResult.Full(records.get(decided), one.full()));
      }
    }
    return new BatchResult.Committed(part, records.size(), part.advance().next(), null);
  }
}
