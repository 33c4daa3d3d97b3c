package io.escapement.releases;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ingest.read.DelayedReader;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Submission;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

/**
 * Says what ingest makes of a record on {@code escapement.delayed}. The script {@code record} runs
 * this source file on a release's jars.
 */
final class DelayedRecords {

  static final String ARROW = " -> ";

  private static final Instant SENT = Instant.parse("2027-01-01T00:00:00Z");

  private DelayedRecords() {}

  public static void main(String[] arguments) throws IOException {
    for (String line : Files.readAllLines(Path.of(arguments[0]))) {
      if (!line.startsWith("#")) {
        System.out.println(line + ARROW + read(line));
      }
    }
  }

  /** The line has the key, the value and the headers, separated by spaces. A dash is null. */
  static String read(String line) {
    String[] words = line.split(" ", -1);
    byte[] key = bytes(words[0]);
    byte[] value = bytes(words[1]);
    RecordHeaders headers = new RecordHeaders();
    for (int i = 2; i < words.length; i++) {
      String[] header = words[i].split("=", 2);
      headers.add(header[0], bytes(header[1]));
    }
    ConsumerRecord<byte[], byte[]> record =
        new ConsumerRecord<>(
            "escapement.delayed",
            0,
            7,
            SENT.toEpochMilli(),
            TimestampType.CREATE_TIME,
            key == null ? -1 : key.length,
            value == null ? -1 : value.length,
            key,
            value,
            headers,
            Optional.empty());
    Submission read =
        new DelayedReader(TopicNames.standard(), 1_000, InstantSource.fixed(SENT)).read(record, 0);
    if (!(read instanceof Submission.Request request)) {
      return "refused";
    }
    return "%s %s tenant=%s channel=%s key=%s due=%s %s"
        .formatted(
            request.namespace(),
            request.id(),
            request.tenant(),
            request.kind(),
            request.subject(),
            request.dueAt(),
            request.value().length == 0 ? "cancels" : new String(request.value(), UTF_8));
  }

  private static byte[] bytes(String word) {
    return word.equals("-") ? null : word.getBytes(UTF_8);
  }
}
