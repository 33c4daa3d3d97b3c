package io.escapement.ingest.decide;

import io.escapement.ingest.read.RequestReader;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.IngestLedger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Admits requests in batches. Commands of applications stand between requests: each is executed
 * alone, after the requests before it.
 */
public final class RequestTopicDecider implements Decider {

  private final Decider requests;
  private final Decider commands;
  private final TopicNames topics;

  public RequestTopicDecider(IngestLedger ledger, TopicNames topics, IngestStats stats) {
    this.topics = topics;
    this.requests = new RequestDecider(ledger, topics, stats);
    this.commands =
        CommandDecider.ofApplications(
            command ->
                ledger.command(
                    command,
                    RequestReader.ownerOf(
                        command.position().partition().topic(), topics.requests())),
            stats);
  }

  @Override
  public Callable<BatchResult> prepare(List<PartitionBatch> batch, int maxPayloadBytes) {
    return batch.stream().anyMatch(part -> part.records().stream().anyMatch(this::isCommand))
        ? () -> decideInOrder(batch, maxPayloadBytes)
        : requests.prepare(batch, maxPayloadBytes);
  }

  /** The content of a delayed record is the user's, whatever it looks like. */
  private boolean isCommand(ConsumerRecord<byte[], byte[]> record) {
    return RequestReader.isCommand(record) && !topics.hasDelayedRecords(record.topic());
  }

  private BatchResult decideInOrder(List<PartitionBatch> batch, int maxPayloadBytes)
      throws Exception {
    BatchResult result = new BatchResult();
    List<Queue<PartitionBatch>> partitions = new ArrayList<>();
    batch.forEach(part -> partitions.add(new ArrayDeque<>(part.split(this::isCommand))));
    while (!partitions.isEmpty()) {
      // The next requests of all partitions are admitted together.
      List<PartitionBatch> next = new ArrayList<>();
      List<PartitionBatch> nextCommands = new ArrayList<>();
      for (Queue<PartitionBatch> partition : partitions) {
        PartitionBatch part = partition.remove();
        boolean isCommand = part.records().stream().anyMatch(this::isCommand);
        (isCommand ? nextCommands : next).add(part);
      }
      if (!next.isEmpty()) {
        result.add(requests.prepare(next, maxPayloadBytes).call());
      }
      result.add(commands.prepare(nextCommands, maxPayloadBytes).call());
      partitions.removeIf(left -> left.isEmpty() || !result.goesOn(left.element()));
    }
    return result;
  }
}
