package io.escapement.ingest.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.PositionAdvance.WhenFull;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

class PartitionBatchTest {

  /** Offsets 5, 10, 15 …; each letter is a record, and capitals are to be alone. */
  @Test
  void aSplitBatchMovesThePositionFromPartToPart() {
    assertThat(split("abc")).containsExactly("abc 3-99");
    assertThat(split("aBcd")).containsExactly("a 3-6", "B 6-11", "cd 11-99");
    assertThat(split("AB")).containsExactly("A 3-6", "B 6-99");
    assertThat(split("abC")).containsExactly("ab 3-11", "C 11-99");
    assertThat(split("")).containsExactly(" 3-99");
  }

  @Test
  void twoPollsAreJoinedOnlyIfTheirRecordsFitIntoOneBatch() {
    List<PartitionBatch> first = poll(3, 5);
    List<PartitionBatch> second = poll(5, 8);

    assertThat(PartitionBatch.join(first, second, 4)).containsExactly(first, second);
    assertThat(PartitionBatch.join(first, second, 5))
        .singleElement()
        .satisfies(
            joined -> {
              assertThat(joined.getFirst().advance()).isEqualTo(poll(3, 8).getFirst().advance());
              assertThat(joined)
                  .flatExtracting(PartitionBatch::records)
                  .extracting(ConsumerRecord::offset)
                  .containsExactly(3L, 4L, 5L, 6L, 7L);
            });
  }

  private static List<PartitionBatch> poll(long from, long to) {
    PartitionKey partition = new PartitionKey("topic", new UUID(0, 1), 0);
    return List.of(
        new PartitionBatch(
            LongStream.range(from, to)
                .mapToObj(at -> new ConsumerRecord<>("topic", 0, at, new byte[0], new byte[0]))
                .toList(),
            new PositionAdvance(partition, from, to, null, WhenFull.REJECT),
            1));
  }

  private static List<String> split(String letters) {
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    for (byte letter : letters.getBytes(java.nio.charset.StandardCharsets.US_ASCII)) {
      records.add(
          new ConsumerRecord<>(
              "topic", 0, 5L * (records.size() + 1), new byte[0], new byte[] {letter}));
    }
    PartitionKey partition = new PartitionKey("topic", new UUID(0, 1), 0);
    return new PartitionBatch(
            records, new PositionAdvance(partition, 3L, 99, null, WhenFull.REJECT), 1)
        .split(record -> record.value()[0] < 'a').stream()
            .map(
                part ->
                    "%s %s-%s"
                        .formatted(
                            part.records().stream()
                                .map(record -> Character.toString((char) record.value()[0]))
                                .reduce("", String::concat),
                            part.advance().expected(),
                            part.advance().next()))
            .toList();
  }
}
